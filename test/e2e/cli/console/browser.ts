/** Drives a headless Chromium over its DevTools protocol. */
import { startProcess } from "../../../kit/processes/process.ts";
import { makeTempDir } from "../../../kit/processes/temporary.ts";
import { until } from "../../../kit/wait.ts";

/** Path of the browser; null if this machine has none. */
export const chromium: string | null = Bun.which("chromium") ?? Bun.which("chromium-browser");

interface Reply {
  readonly id?: number;
  readonly method?: string;
  readonly params?: Record<string, unknown>;
  readonly result?: Record<string, unknown>;
  readonly error?: { readonly message: string };
}

interface Target {
  readonly id: string;
  readonly type: string;
  readonly webSocketDebuggerUrl: string;
}

/** One tab of a browser. Disposing of the first tab ends the browser. */
export class Browser implements AsyncDisposable {
  /** What the page logged as an error, uncaught exceptions included. */
  readonly errors: string[] = [];
  /** Address of the browser's debugging port. */
  readonly #url: string;
  readonly #close: () => Promise<unknown>;
  readonly #socket: WebSocket;
  readonly #waiting = new Map<number, PromiseWithResolvers<Record<string, unknown>>>();
  #lastId = 0;

  private constructor(url: string, socket: WebSocket, close: () => Promise<unknown>) {
    this.#url = url;
    this.#close = close;
    this.#socket = socket;
    socket.onmessage = ({ data }) => this.#onReply(JSON.parse(String(data)));
  }

  /** Opens a page of this size on a browser with a new profile. It reaches loopback only. */
  static async open(path: string, size: { width: number; height: number }): Promise<Browser> {
    const profile = makeTempDir();
    const process = startProcess([
      path,
      "--headless",
      ...(globalThis.process.getuid?.() === 0 ? ["--no-sandbox"] : []),
      ...["--disable-gpu", "--no-first-run", "--disable-background-networking", "--disable-component-update"],
      ...["--disable-sync", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"],
      ...[
        "--remote-debugging-port=0",
        `--user-data-dir=${profile}`,
        `--window-size=${size.width},${size.height}`,
      ],
      "about:blank",
    ], { output: "files" });
    const port = await process.until(
      "the debugging port",
      () => /ws:\/\/127\.0\.0\.1:(\d+)\//.exec(process.err)?.[1],
    );
    const url = `http://127.0.0.1:${port}`;
    const targets = await (await fetch(`${url}/json/list`)).json() as Target[];
    const close = () => {
      // Not a signal, after which Chromium leaves a temporary directory. It may exit without a reply.
      void browser.send("Browser.close");
      return process.ended;
    };
    const browser: Browser = await Browser.#attach(url, targets.find(({ type }) => type === "page")!, close);
    await browser.resize(size);
    return browser;
  }

  static async #attach(url: string, target: Target, close: () => Promise<unknown>): Promise<Browser> {
    const socket = new WebSocket(target.webSocketDebuggerUrl);
    await new Promise((done, fail) => {
      socket.onopen = done;
      socket.onerror = fail;
    });
    const browser = new Browser(url, socket, close);
    await Promise.all(["Page.enable", "Runtime.enable", "Log.enable"].map((method) => browser.send(method)));
    return browser;
  }

  /** Opens an empty tab, which hides the others. With `inNewWindow` they stay visible. */
  async openTab({ inNewWindow = false } = {}): Promise<Browser> {
    const { targetId } = await this.send("Target.createTarget", {
      url: "about:blank",
      newWindow: inNewWindow,
    });
    const targets = await (await fetch(`${this.#url}/json/list`)).json() as Target[];
    const close = () => fetch(`${this.#url}/json/close/${targetId}`);
    return await Browser.#attach(this.#url, targets.find(({ id }) => id === targetId)!, close);
  }

  /** Sends a command of the DevTools protocol. */
  send(method: string, params: Record<string, unknown> = {}): Promise<Record<string, unknown>> {
    const id = ++this.#lastId;
    const answer = Promise.withResolvers<Record<string, unknown>>();
    this.#waiting.set(id, answer);
    this.#socket.send(JSON.stringify({ id, method, params }));
    return answer.promise;
  }

  async resize({ width, height }: { width: number; height: number }): Promise<void> {
    await this.send("Emulation.setDeviceMetricsOverride", {
      width,
      height,
      deviceScaleFactor: 1,
      mobile: false,
    });
  }

  async goTo(url: string): Promise<void> {
    await this.send("Page.navigate", { url });
  }

  /** @returns What an expression in the page gives, promises awaited. */
  async evaluate<T>(expression: string): Promise<T> {
    const { result, exceptionDetails } = await this.send("Runtime.evaluate", {
      expression,
      awaitPromise: true,
      returnByValue: true,
    }) as { result: { value: T }; exceptionDetails?: unknown };
    if (exceptionDetails !== undefined) throw new Error(`${expression}: ${JSON.stringify(exceptionDetails)}`);
    return result.value;
  }

  /** Waits until an expression in the page is true. */
  async until(expression: string): Promise<void> {
    const retryAfterNavigation = (error: Error) => {
      if (!error.message.includes("target navigated")) throw error;
      return false;
    };
    try {
      await until(
        expression,
        () => this.evaluate<boolean>(`Boolean(${expression})`).catch(retryAfterNavigation),
      );
    } catch (error) {
      throw new Error(
        `${error}. The page shows:\n${await this.evaluate<string>("document.body?.innerText")}`,
      );
    }
  }

  /** Waits for a text in the page. */
  async untilText(text: string): Promise<void> {
    await this.until(`document.body?.innerText.includes(${JSON.stringify(text)})`);
  }

  /** Clicks the first button, link or znode with this text. */
  async click(text: string): Promise<void> {
    const find =
      `[...document.querySelectorAll("button, a, .line .name")].find((each) => each.innerText.trim() === ${
        JSON.stringify(text)
      })`;
    await this.until(find);
    await this.evaluate(`${find}.click()`);
  }

  /** Presses a key such as `ArrowDown`. */
  async press(key: string, { ctrl = false } = {}): Promise<void> {
    const modifiers = ctrl ? 2 : 0;
    await this.send("Input.dispatchKeyEvent", { type: "keyDown", key, modifiers });
    await this.send("Input.dispatchKeyEvent", { type: "keyUp", key, modifiers });
  }

  /** Types into the field that has the focus. */
  async type(text: string): Promise<void> {
    await this.send("Input.insertText", { text });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#close();
    this.#socket.close();
  }

  #onReply({ id, method, params, result, error }: Reply): void {
    if (method === "Runtime.exceptionThrown" || method === "Log.entryAdded") {
      const entry = (params?.entry ?? params?.exceptionDetails) as { level?: string };
      if (entry.level === undefined || entry.level === "error") this.errors.push(JSON.stringify(entry));
    }
    const waiting = this.#waiting.get(id ?? 0);
    if (waiting === undefined) return;
    this.#waiting.delete(id!);
    if (error === undefined) waiting.resolve(result ?? {});
    else waiting.reject(new Error(error.message));
  }
}
