/**
 * Reads the path and the query of a request. Bun builds `request.url` from the Host header, which may be
 * missing, as in HTTP/1.0, or invalid. So the host of the result is a placeholder.
 */
export function readRequestTarget({ url }: Pick<Request, "url">): Pick<URL, "pathname" | "searchParams"> {
  return new URL(`http://host${url.replace(/^https?:\/\/[^/]*/, "")}`);
}

/**
 * Options that each `Bun.serve` needs. Without them, Bun prints the stack of each thrown error, and replies
 * with a page that shows source lines and the working directory.
 *
 * @param answerError Makes the reply to a request whose handler has thrown.
 */
export function makeCommonServeOptions(answerError: (error: Error) => Response) {
  return { development: false, error: answerError };
}
