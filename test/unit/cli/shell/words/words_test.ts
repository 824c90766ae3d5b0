import { describe, expect, test } from "bun:test";
import { quoteWord } from "../../../../../cli/shell/words/quoting.ts";
import { splitLine } from "../../../../../cli/shell/words/words.ts";
import { Chance } from "../../../../kit/memory/chance.ts";

const texts = (line: string) => splitLine(line).words.map((word) => word.text);

describe("splitLine()", () => {
  test("splits at blanks and tabs, and finds nothing in an empty line", () => {
    expect(texts("  set\t/a  b ")).toEqual(["set", "/a", "b"]);
    expect(texts("")).toEqual([]);
    expect(texts("  \t ")).toEqual([]);
  });

  test("gives the same words and positions for spaces as for tabs", () => {
    for (const line of ["", " ", "ls", "ls ", "  set  /zoë {x;y} # z", "a = get -s /a  "]) {
      expect(splitLine(line.replaceAll(" ", "\t"))).toMatchObject(splitLine(line));
    }
  });

  test("takes quotes off a word that begins with one, and leaves those inside a word", () => {
    expect(texts(`set /a "two words"`)).toEqual(["set", "/a", "two words"]);
    expect(texts(`set /a 'two "words"'`)).toEqual(["set", "/a", `two "words"`]);
    expect(texts(`set /a {"x":1}`)).toEqual(["set", "/a", `{"x":1}`]);
    expect(texts(`set /a ""`)).toEqual(["set", "/a", ""]);
  });

  test("knows escapes between double quotes and none between single quotes", () => {
    expect(texts(String.raw`"a\"b\\c\n\t\r\0\x41\u20ac\q"`)).toEqual(['a"b\\c\n\t\r\0A€\\q']);
    expect(texts(String.raw`'a\n\"'`)).toEqual([String.raw`a\n\"`]);
  });

  test("leaves backslashes in bare words, so that JSON arrives as typed", () => {
    expect(texts(String.raw`set /a {"x":"a\nb\"c\\"}`)).toEqual(["set", "/a", String.raw`{"x":"a\nb\"c\\"}`]);
    expect(texts(String.raw`C:\temp`)).toEqual([String.raw`C:\temp`]);
  });

  test("takes a blank literally after a backslash in a bare word, and a lone apostrophe", () => {
    expect(texts(String.raw`get /a\ b`)).toEqual(["get", "/a b"]);
    expect(texts(String.raw`set /a \'`)).toEqual(["set", "/a", "'"]);
  });

  test("reads \\xNN as bytes, exact even where they are not UTF-8", () => {
    const [bare, quoted] = splitLine(String.raw`"a\xff\x00b" "\xc3\xa9\xfe"`).words;
    expect([...bare.data!]).toEqual([0x61, 0xff, 0x00, 0x62]);
    expect([...quoted.data!]).toEqual([0xc3, 0xa9, 0xfe]);
    expect(splitLine(String.raw`"\xc3\xa9"`).words[0].text).toBe("é");
    expect(splitLine(String.raw`"\x41\x4"`).words[0].text).toBe(String.raw`A\x4`);
  });

  test("keeps text before a raw byte in UTF-8", () => {
    expect([...splitLine(String.raw`"é\xff"`).words[0].data!]).toEqual([0xc3, 0xa9, 0xff]);
  });

  test("joins what follows a closing quote to the word", () => {
    expect(texts(`"/a b"/c d`)).toEqual(["/a b/c", "d"]);
  });

  test("reports a quote that is never closed and still gives the word", () => {
    expect(splitLine(`get "/a b`)).toMatchObject({ openQuote: '"', inWord: true });
    expect(splitLine(`get '/a b`).openQuote).toBe("'");
    expect(texts(`get "/a b`)).toEqual(["get", "/a b"]);
    expect(splitLine(String.raw`get "a\"`).openQuote).toBe('"');
  });

  test("says whether the line ends inside a word, and where words begin", () => {
    expect(splitLine("get /a").inWord).toBe(true);
    expect(splitLine("get /a ").inWord).toBe(false);
    expect(splitLine(`get "/a"`).words.map((word) => word.source.start)).toEqual([0, 4]);
  });

  test("tells quoted words from bare ones", () => {
    expect(splitLine(`-s "-s"`).words.map((word) => word.bare)).toEqual(["-s", ""]);
  });
});

test("quoteWord() gives what splitLine() reads back, bare and in either quote", () => {
  for (const text of ["/a", "/a b", `"x`, `/it's`, String.raw`/a\b`, "/tab\tin"]) {
    expect(splitLine(quoteWord(text)).words[0].text).toBe(text);
    expect(splitLine(quoteWord(text, '"')).words[0].text).toBe(text);
  }
  expect(splitLine(quoteWord("/a b", "'")).words[0].text).toBe("/a b");
});

test("bare JSON arrives byte for byte", () => {
  const pieces = [..."\\\"x64u$\n#;'é", "\\x41", "$v"];
  for (let seed = 1; seed <= 2_000; seed++) {
    const chance = new Chance(seed);
    const json = JSON.stringify({
      a: Array.from({ length: chance.whole(0, 8) }, () => chance.pick(pieces)).join(""),
    });
    expect(splitLine(json).words.map(({ text }) => text)).toEqual([json]);
  }
});
