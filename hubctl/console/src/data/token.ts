// The token of `hubctl dashboard`. Local storage belongs to one port, whereas a cookie goes to every port of the host.

const NAME = "token";

/** Moves the token from the address into the storage, where reloads and other tabs find it. */
export function storeToken(): void {
  const address = new URL(location.href);
  const token = address.searchParams.get(NAME);
  if (token === null) return;

  localStorage.setItem(NAME, token);
  address.searchParams.delete(NAME);
  history.replaceState(null, "", address);
}

/** The header that proves the token to hubctl. */
export function authorization(): Record<string, string> {
  return { authorization: `Bearer ${localStorage.getItem(NAME) ?? ""}` };
}
