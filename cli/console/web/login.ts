/** Stores the user's login for this browser tab only, until the tab is closed or the user logs out. */

const key = "zoon-login";

export function hasLogin(): boolean {
  return sessionStorage.getItem(key) !== null;
}

export function logIn(user: string, password: string): void {
  sessionStorage.setItem(key, new TextEncoder().encode(`${user}:${password}`).toBase64());
}

export function logOut(): void {
  sessionStorage.removeItem(key);
}

export function buildLoginHeaders(): Readonly<Record<string, string>> {
  const login = sessionStorage.getItem(key);
  return login === null ? {} : { authorization: `Basic ${login}` };
}
