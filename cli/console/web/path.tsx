import { escapeInvisible } from "./text.ts";

/** A path as a part of a sentence. */
export function Path({ path }: { readonly path: string }) {
  return (
    <bdi>
      <code>{escapeInvisible(path)}</code>
    </bdi>
  );
}
