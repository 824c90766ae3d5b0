import { listMutations, type Mutation } from "./mutation.ts";

const access = "src/auth/access.ts";
const similarIds = "test/unit/auth/similar_ids_test.ts";

/** A request without one of its checks. */
function unchecked(
  what: string,
  file: string,
  who: string,
  perms: string,
  test = "permissions_test.ts",
): Mutation {
  return {
    bug: `${what} needs no permission`,
    file: `src/pipeline/ops/${file}`,
    from:
      `if (!preparation.access.allows(${who}.acl, Perms.${perms}, preparation.authIds)) return ErrorCode.noAuth;`,
    to: "",
    noticedBy: [`test/unit/pipeline/${test}`],
  };
}

/** Who may do what. */
export const permissions: readonly Mutation[] = [
  unchecked("create", "create.ts", "parent", "create"),
  unchecked("delete", "delete.ts", "parent", "delete"),
  unchecked("setData", "set_data.ts", "znode", "write"),
  unchecked("setACL", "set_acl.ts", "znode", "admin"),
  unchecked("a check in a multi", "check.ts", "znode", "read"),
  unchecked("reconfig", "reconfig.ts", "znode", "write", "reconfig_test.ts"),
  {
    bug: "reading needs no permission",
    file: "src/pipeline/ops/_read.ts",
    from:
      "return key === openAclKey || context.access.allows(context.tree.acls.get(key), perms, context.authIds);",
    to: "return key === openAclKey || perms !== 0;",
    noticedBy: ["test/unit/pipeline/permissions_test.ts"],
  },
  {
    bug: "an entry of an ACL gives all permissions",
    file: access,
    from: "if ((entry.perms & perms) === 0) continue;",
    to: "",
    noticedBy: ["test/unit/auth/access_test.ts"],
  },
  {
    bug: "an id counts in every scheme",
    file: access,
    from: "id.scheme === entry.scheme && ",
    to: "",
    noticedBy: ["test/unit/auth/access_test.ts"],
  },
  ...listMutations("src/auth/auth_provider.ts", similarIds, {
    "an ACL's id matches as a prefix of the client's": ["id === aclId", "id.startsWith(aclId)"],
    "a client's id matches as a prefix of the ACL's": ["id === aclId", "aclId.startsWith(id)"],
  }),
  ...listMutations("src/auth/sasl/sasl_auth.ts", similarIds, {
    "an ACL's SASL user matches as a prefix": ["id === aclId", "id.startsWith(aclId)"],
    "each SASL user whose name begins with super is the super user": [
      'id === "super"',
      'id.startsWith("super")',
    ],
  }),
  ...listMutations("src/auth/ip_auth.ts", similarIds, {
    "an ACL's address matches as a prefix of the text": [
      "const network = parseNetwork(aclId);",
      "if (id.startsWith(aclId)) return true;\nconst network = parseNetwork(aclId);",
    ],
  }),
  ...listMutations("src/auth/x509_auth.ts", similarIds, {
    "the super user's subject matches as a prefix": [
      "own.id === this.#superUser",
      "own.id.startsWith(this.#superUser!)",
    ],
  }),
  {
    bug: "an event tells of a znode that the client may not read",
    file: "src/serving/connection.ts",
    from: "this.access.allows(acl, Perms.read, this.authIds)) this.#sendEvent(type, path, zxid);",
    to: "acl) this.#sendEvent(type, path, zxid);",
    noticedBy: ["test/unit/serving/client_hub_test.ts"],
  },
];
