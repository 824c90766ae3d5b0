import type { Acl } from "../../../mod.ts";
import { isSameAcl, showAcl } from "../../lib/subtrees/acls.ts";
import { showParent } from "../../lib/subtrees/inherited_acl.ts";

const notesMax = 5;

/** An ACL that is not open, and the parent that a new znode has it from. */
export interface InheritedAcl {
  readonly parent: string;
  readonly acl: readonly Acl[];
}

/** Tells the user of each ACL that new znodes inherit, since zkCli would have made them open. */
export class AclNotes {
  readonly #told: (readonly Acl[])[] = [];

  /** @returns Null if this ACL has had its note, or there have been enough notes. */
  take({ parent, acl }: InheritedAcl): string | null {
    if (this.#told.length === notesMax || this.#told.some((each) => isSameAcl(each, acl, null))) return null;
    this.#told.push(acl);
    return `New znodes get their parent's ACL. Below ${showParent(parent)}, that is ${showAcl(acl, false)}`;
  }
}
