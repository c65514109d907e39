import { createContext } from "preact";
import { useContext, useEffect, useRef, useState } from "preact/hooks";
import type { Failure, Routes } from "../api";
import { queryString } from "../logic/location";
import { failureOf, request } from "./client";

/** Seconds from a response to the next request. */
const INTERVALS: Record<keyof Routes, number> = {
  "/api/mesh": 5,
  "/api/links": 3,
  "/api/traffic": 3,
  "/api/history": 5,
  "/api/services": 15,
  "/api/service": 15,
  "/api/pods": 30,
  "/api/explain": 15,
  "/api/findings": 30,
  "/api/hub": 10,
};
const TIMEOUT_MS = 60_000;

/** Whether the user has paused updates. A screen that opens while paused still loads once. */
export const Paused = createContext(false);

/** Neither field is set while loading. Both are set if a refresh failed: the data is then out of date. */
export interface Polled<T> {
  data?: T;
  failure?: Failure;
}

/** Keeps a document up to date while the page is visible. Requests never overlap. */
export function usePoll<R extends keyof Routes>(route: R, query: Routes[R]["query"]): Polled<Routes[R]["response"]> {
  type Document = Routes[R]["response"];
  const url = route + queryString(query);
  // After a change of only the window, the old data stays on screen until the new data arrives.
  const subject = route + queryString({ ...query, window: undefined });
  const [state, setState] = useState<Polled<Document> & { subject: string }>({ subject });
  const paused = useRef(false);
  paused.current = useContext(Paused);

  useEffect(() => {
    const stop = new AbortController();
    let timer: number | undefined;
    const load = async () => {
      try {
        const response = await request(url, AbortSignal.any([stop.signal, AbortSignal.timeout(TIMEOUT_MS)]));
        setState({ subject, data: (await response.json()) as Document });
      } catch (error) {
        if (stop.signal.aborted) return;
        setState((old) => ({
          subject,
          data: old.subject === subject ? old.data : undefined,
          failure: failureOf(error),
        }));
      }
      if (!stop.signal.aborted) timer = window.setTimeout(refresh, INTERVALS[route] * 1000);
    };
    const refresh = () => {
      if (paused.current || document.hidden) timer = window.setTimeout(refresh, 500);
      else void load();
    };
    void load();
    return () => {
      stop.abort();
      clearTimeout(timer);
    };
  }, [route, url, subject]);

  return state.subject === subject ? state : {};
}
