const bodyBytesMax = 4096;

/**
 * Reads the small JSON body of a command.
 *
 * @param example Says which body to send, for the errors. They begin as Apache's do.
 * @returns The body, or what is wrong with it.
 */
export async function readJsonBody(
  body: AsyncIterable<Uint8Array> | null,
  example: string,
): Promise<{ readonly json: unknown } | { readonly error: string }> {
  if (body === null) return { error: `Request body is required: ${example}` };
  try {
    const decoder = new TextDecoder();
    let text = "";
    for await (const chunk of body) {
      text += decoder.decode(chunk, { stream: true });
      if (text.length > bodyBytesMax) throw new RangeError("the body is too long");
    }
    return { json: JSON.parse(text) };
  } catch {
    return { error: `Invalid JSON or failed to read request body: ${example}` };
  }
}
