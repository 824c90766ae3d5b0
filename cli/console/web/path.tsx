import { visible } from "./text.ts";

/** A path as a part of a sentence. */
export function Path({ path }: { readonly path: string }) {
  return (
    <bdi>
      <code>{visible(path)}</code>
    </bdi>
  );
}
