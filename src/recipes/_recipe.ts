import type { ZooKeeper } from "../client/zookeeper.ts";
import type { Acl } from "../protocol/acl.ts";
import { aclOption, checkRecipe, type OptionChecks, type RecipeArguments } from "./_arguments.ts";
import { type Deadline, type WaitOptions, withDeadline } from "./_deadline.ts";
import type { RecipeSession } from "./_session.ts";
import { sessionOf, type SessionSource } from "./sessions.ts";

/** The ACL option that most recipes accept. */
export interface AclOption {
  /** ACL of the znodes that are created. Default: `openAcl`, which gives everybody all permissions. */
  readonly acl?: readonly Acl[] | undefined;
}

/** Base of most recipes: a path, and an ACL for the znodes that they create there. */
export abstract class Recipe<Source extends SessionSource = ZooKeeper> {
  readonly path: string;
  protected readonly source: Source;
  protected readonly acl: readonly Acl[] | undefined;

  /** The parameters are described at {@linkcode checkRecipe}. */
  protected constructor(
    op: string,
    given: RecipeArguments<Source, AclOption>,
    checks: OptionChecks = aclOption,
  ) {
    checkRecipe(op, given, checks);
    this.path = given.path;
    this.source = given.source;
    this.acl = given.options?.acl;
  }

  /** Calls `work` with a deadline for all of its steps together. @throws {WaitTimeoutError} */
  protected within<T>(
    op: string,
    options: WaitOptions,
    work: (session: RecipeSession, deadline: Deadline) => Promise<T>,
    path = this.path,
  ): Promise<T> {
    const session = sessionOf(this.source);
    return withDeadline(session.clock, options, op, path, (deadline) => work(session, deadline));
  }
}
