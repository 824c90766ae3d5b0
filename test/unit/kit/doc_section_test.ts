import { describe, expect, test } from "bun:test";
import { withSection } from "../../kit/doc_section.ts";

describe("withSection()", () => {
  const document = "a\n<!-- x -->\nold\n<!-- end of x -->\nb\n<!-- y -->\n<!-- end of y -->\n";

  test("replaces the text between two markers only", () => {
    const once = withSection(document, "x", "new\n");
    expect(once).toBe("a\n<!-- x -->\n\nnew\n\n<!-- end of x -->\nb\n<!-- y -->\n<!-- end of y -->\n");
    expect(withSection(once, "x", "new")).toBe(once);
  });

  test("refuses a document without the markers", () => {
    expect(() => withSection(document, "z", "new")).toThrow("<!-- z -->");
    expect(() => withSection("<!-- end of x --><!-- x -->", "x", "new")).toThrow("<!-- x -->");
  });
});
