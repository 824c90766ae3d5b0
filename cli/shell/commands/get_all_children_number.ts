import { defineCommand } from "../session/shell_command.ts";

/** @see Apache's GetAllChildrenNumberCommand */
export const getAllChildrenNumberCommand = defineCommand({
  name: "getAllChildrenNumber",
  family: "znodes",
  usage: "path",
  about: "Print how many znodes are below a znode",
  operands: [{ name: "path", kind: "path" }],
  examples: ["getAllChildrenNumber /"],
  keeps: "text",
  sendsAtOnce: () => true,
  async run(call, { client }) {
    const path = call.text(0);
    const count = await client.getAllChildrenNumber(path);
    return { text: String(count), json: () => ({ path, count }), value: { data: String(count) } };
  },
});
