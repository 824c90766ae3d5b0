import { writeDataDir } from "../../kit/storage/data_dir.ts";
import { openProcessScene } from "../../kit/transcripts/process_scene.ts";
import { readCases, testCases } from "../../kit/transcripts/transcript.ts";

/** The data of a member, with txns in the epochs 1 and 3, and that of a standalone server. */
const directories = { MEMBER: writeDataDir(0x100000001, 0x300000001), ALONE: writeDataDir(1, 0x10) };

testCases(readCases("commands"), () => openProcessScene(directories));
