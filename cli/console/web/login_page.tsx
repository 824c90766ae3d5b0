import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { hasLogin, logIn } from "./login.ts";

/** Asks for user and password. */
export function LoginPage({ reason, onLogin }: {
  /** The console's reason for refusing the previous request. */
  readonly reason: string;
  readonly onLogin: () => void;
}) {
  const [wasTried] = useState(hasLogin());
  const field = useRef<HTMLInputElement>(null);
  // Focus at once: a moment later, somebody may already be typing the password.
  useLayoutEffect(() => field.current?.focus(), []);
  const send = (event: SubmitEvent) => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    logIn(String(form.get("user")), String(form.get("password")));
    onLogin();
  };
  return (
    <form class="login" onSubmit={send}>
      <h1>Log in</h1>
      {wasTried && (
        <p class="problem" role="alert">This login is wrong, or may not open the console any more.</p>
      )}
      <p class="quiet">{reason}</p>
      <label class="field">
        User
        <input ref={field} name="user" autocomplete="username" autocapitalize="off" spellcheck={false} />
      </label>
      <label class="field">
        Password
        <input name="password" type="password" autocomplete="current-password" required />
      </label>
      <button type="submit" class="main">Log in</button>
    </form>
  );
}
