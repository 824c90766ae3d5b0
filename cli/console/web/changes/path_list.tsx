import { Path } from "../path.tsx";
import { formatInteger } from "../text.ts";

/** Lists the first few znodes that a change affects, and how many more there are. */
export function PathList({ paths, total }: { readonly paths: readonly string[]; readonly total: number }) {
  return (
    <ul class="plain">
      {paths.map((path) => (
        <li key={path}>
          <Path path={path} />
        </li>
      ))}
      {total > paths.length && <li>and {formatInteger(total - paths.length)} more</li>}
    </ul>
  );
}
