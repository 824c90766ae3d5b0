import { isLong } from "../../../interop/long.ts";
import { runsInMemory } from "../../../kit/transcripts/memory_scene.ts";
import { openProcessScene } from "../../../kit/transcripts/process_scene.ts";
import { readCases, testCases } from "../../../kit/transcripts/transcript.ts";

// The long run shows that the executable prints the same as the cases in memory.
testCases(readCases("shell").filter((each) => isLong || !runsInMemory(each)), openProcessScene);
