import { describe, expect, test } from "bun:test";
import { commandTable } from "../../../../../cli/shell/commands/command_table.ts";
import { complete } from "../../../../../cli/shell/prompt/completion.ts";

const tree: Record<string, string[]> = {
  "/": ["app", "apple", "zookeeper", "two words"],
  "/app": ["config", "locks"],
  "/zookeeper": ["quota"],
};
const hits = async (line: string) =>
  (await complete(line, commandTable, (path) => Promise.resolve(tree[path] ?? []))).hits;

describe("complete()", () => {
  test("offers commands for the first word", async () => {
    expect(await hits("getA")).toEqual(["getAcl ", "getAllChildrenNumber "]);
    expect(await hits("")).toContain("ls ");
    expect(await hits("nope")).toEqual([]);
  });

  test("offers flags of the command after a dash", async () => {
    expect(await hits("ls -")).toEqual([
      "--help ",
      "--json ",
      "--lines ",
      "--long ",
      "--recursive ",
      "--stat ",
      "--watch ",
      "-1 ",
      "-R ",
      "-h ",
      "-l ",
      "-s ",
      "-w ",
    ]);
    expect(await hits("create --se")).toEqual(["--sequential "]);
  });

  test("offers the values of a flag that has choices", async () => {
    expect(await hits("addWatch -m ")).toEqual(["PERSISTENT ", "PERSISTENT_RECURSIVE "]);
  });

  test("offers znodes below the last slash, sorted, with whole paths", async () => {
    expect(await hits("get /a")).toEqual(["/app", "/apple"]);
    expect(await hits("get /app/")).toEqual(["/app/config", "/app/locks"]);
    expect(await hits("create -s /app/l")).toEqual(["/app/locks"]);
    expect(await hits("get /missing/x")).toEqual([]);
  });

  test("offers the children of a znode whose name is complete", async () => {
    expect(await hits("get /zookeeper")).toEqual(["/zookeeper/quota"]);
    expect(await hits("get /app")).toEqual(["/app", "/apple"]);
  });

  test("offers relative paths at the prompt, also after name =", async () => {
    const at = async (line: string) =>
      (await complete(line, commandTable, (path) => Promise.resolve(tree[path] ?? []), "/app")).hits;
    expect(await at("get ")).toEqual(["config", "locks"]);
    expect(await at("old = get c")).toEqual(["config"]);
    expect(await at("cd ../zookeeper/")).toEqual(["../zookeeper/quota"]);
    expect(await at("set config l")).toEqual([]);
  });

  test("offers a slash for a path, and nothing for free text", async () => {
    expect(await hits("get ")).toEqual(["/"]);
    expect(await hits("set /app ")).toEqual([]);
    expect(await hits("connect ")).toEqual([]);
  });

  test("offers the words that an operand may be", async () => {
    expect(await hits("printwatches o")).toEqual(["off ", "on "]);
    expect(await hits("help setA")).toEqual(["setAcl "]);
    expect(await hits("addauth ")).toEqual(["digest "]);
  });

  test("quotes names with blanks, in the style of the open quote", async () => {
    expect(await hits("get /two")).toEqual(["'/two words'"]);
    expect(await hits(`get "/two w`)).toEqual([`"/two words`]);
    expect(
      (await complete(`get "/two w`, commandTable, (path) => Promise.resolve(tree[path] ?? []))).replaced,
    )
      .toBe(`"/two w`);
  });
});
