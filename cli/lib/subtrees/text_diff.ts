import { structuredPatch } from "diff";
import { dataExcerpt } from "../kit/text/data_excerpt.ts";
import { counted } from "../kit/text/quantities.ts";
import { showText, utf8Text } from "../kit/text/show.ts";

/** The time for a comparison grows with the square of this number of added and removed lines. */
const editsMax = 1_000;

/** @returns The lines of a unified diff, safe for a terminal. For data that is no text, one line. */
export function diffData(before: Uint8Array | null, after: Uint8Array | null): string[] {
  const [old, now] = [before, after].map((data) =>
    data === null ? "" : data.includes(0) ? null : utf8Text(data)
  );
  if (old === null || now === null || old === now) return [`(${describe(before)} -> ${describe(after)})`];
  // Most values have no line feed at their end. That is worth a remark only if it changes.
  const end = old.endsWith("\n") || now.endsWith("\n") ? "" : "\n";
  const [oldText, newText] = [old, now].map((text) => text === "" ? "" : text + end);
  const patch = structuredPatch("", "", oldText, newText, "", "", { context: 3, maxEditLength: editsMax });
  const hunks = patch?.hunks ?? [replaceAll(oldText, newText)];
  return hunks.flatMap(({ oldStart, oldLines, newStart, newLines, lines }) => [
    `@@ -${oldLines === 0 ? oldStart - 1 : oldStart},${oldLines} +${
      newLines === 0 ? newStart - 1 : newStart
    },${newLines} @@`,
    ...lines.map(showText),
  ]);
}

/** @returns The data for the line of a znode that is created or deleted. */
export function excerptData(data: Uint8Array | null | undefined): string {
  return data?.length ? `  ${dataExcerpt(data)}` : "";
}

function replaceAll(before: string, after: string) {
  const [old, now] = [before, after].map((text) => text === "" ? [] : text.replace(/\n$/, "").split("\n"));
  const lines = old.map((line) => `-${line}`).concat(now.map((line) => `+${line}`));
  return { oldStart: 1, oldLines: old.length, newStart: 1, newLines: now.length, lines };
}

function describe(data: Uint8Array | null): string {
  return data === null ? "no data" : counted(data.length, "byte");
}
