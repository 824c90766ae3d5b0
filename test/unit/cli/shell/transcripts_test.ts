import { pickCases } from "../../../kit/runner/quick_run.ts";
import { openMemoryScene, runsInMemory } from "../../../kit/transcripts/memory_scene.ts";
import { readCases, testCases } from "../../../kit/transcripts/transcript.ts";

testCases(pickCases(readCases("shell").filter(runsInMemory)), openMemoryScene);
