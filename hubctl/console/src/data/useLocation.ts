import { useEffect, useState } from "preact/hooks";
import { formatLocation, type Location, type Params, parseLocation } from "../logic/location";

const current = () => parseLocation(location.hash);

export function useLocation(): Location {
  const [value, setValue] = useState(current);
  useEffect(() => {
    const update = () => setValue(current());
    addEventListener("hashchange", update);
    update();
    return () => removeEventListener("hashchange", update);
  }, []);
  return value;
}

/** A link to a screen, which keeps the chosen window. */
export function href(screen: string, params: Params = {}): string {
  return formatLocation({ screen, params: { ...params, window: current().params.window } });
}

/** A link to the current screen with some parameters changed. */
export function hrefWith(changes: Params): string {
  const { screen, params } = current();
  return formatLocation({ screen, params: { ...params, ...changes } });
}

/** Changes parameters without a new history entry, so that Back does not replay every keystroke. */
export function setParams(changes: Params): void {
  history.replaceState(null, "", hrefWith(changes));
  dispatchEvent(new HashChangeEvent("hashchange"));
}
