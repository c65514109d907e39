// The console's state is in the URL's fragment, as in `#/graph?namespace=shop`, so that every view can be linked.

export type Params = Partial<Record<string, string>>;

export interface Location {
  screen: string;
  params: Params;
}

export function parseLocation(fragment: string): Location {
  const [screen = "", ...query] = fragment.replace(/^#?\/?/, "").split("?");
  return { screen: screen || "clusters", params: Object.fromEntries(new URLSearchParams(query.join("?"))) };
}

export function formatLocation({ screen, params }: Location): string {
  return `#/${screen}${queryString(params)}`;
}

/** `?name=value&…` without the empty values; "" if there are none. */
export function queryString(params: object): string {
  const pairs = Object.entries(params as Record<string, string | number | undefined>).flatMap(([name, value]) =>
    value === undefined || value === "" ? [] : [`${name}=${encodeURIComponent(value).replaceAll("%2F", "/")}`],
  );
  return pairs.length === 0 ? "" : `?${pairs.join("&")}`;
}

/** The periods, in seconds, over which rates can be measured. */
export const WINDOWS = [30, 60, 300, 900];

export const windowSeconds = (params: Params) => WINDOWS.find((seconds) => String(seconds) === params.window) ?? 60;
