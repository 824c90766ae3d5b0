import { warnOnce } from "../../lib/kit/output.ts";
import { canPublishHost } from "../../lib/kit/published_host.ts";
import { showText } from "../../lib/kit/text/show.ts";

/** A wrong separator or an unset variable would give the new ensemble too few servers. */
export function warnOfMembers(members: string): void {
  for (const member of members.split(",").map((each) => each.trim())) {
    const host = member.replace(/:\d+:\d+$/, "").replace(/^\[(.*)\]$/, "$1");
    if (canPublishHost(host)) continue;
    warnOnce(
      `--members: "${showText(member)}" is not the host of a server; write a list such as new1,new2,new3`,
    );
  }
}
