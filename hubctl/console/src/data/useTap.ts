import { useEffect, useState } from "preact/hooks";
import type { Failure, TapItem, TapQuery } from "../api";
import { parseEvents } from "../logic/events";
import { queryString } from "../logic/location";
import { appendItems, EMPTY_LOG, type TapLog } from "../logic/tap";
import { failureOf, request } from "./client";

/** Requests are shown in batches, so that a busy mesh does not cause a render for each. */
const BATCH_MS = 300;

export interface Tap {
  log: TapLog;
  state: "stopped" | "connecting" | "watching" | "ended";
  failure?: Failure;
  /** Opens the stream again. */
  restart: () => void;
}

/**
 * Streams live requests while `running`. Stopping closes the stream, which ends the tap in the proxies, and keeps the
 * log. This uses `fetch` because `EventSource` hides the body of an error.
 */
export function useTap(query: TapQuery, running: boolean): Tap {
  const url = `/api/tap${queryString(query)}`;
  const [log, setLog] = useState(EMPTY_LOG);
  const [status, setStatus] = useState<Pick<Tap, "state" | "failure">>({ state: "stopped" });
  const [restarts, setRestarts] = useState(0);

  useEffect(() => setLog(EMPTY_LOG), [url]);
  useEffect(() => {
    setStatus({ state: running ? "connecting" : "stopped" });
    if (!running) return undefined;
    setLog((old) => ({ ...old, problems: [] }));
    const stop = new AbortController();
    const pending: TapItem[] = [];
    const timer = setInterval(() => {
      const items = pending.splice(0);
      if (items.length > 0) setLog((old) => appendItems(old, items));
    }, BATCH_MS);
    const watch = async () => {
      const response = await request(url, stop.signal);
      setStatus({ state: "watching" });
      await readItems(response, (item) => pending.push(item));
      setStatus({ state: "ended" });
    };
    watch().catch((error: unknown) => {
      if (!stop.signal.aborted) setStatus({ state: "ended", failure: failureOf(error) });
    });
    return () => {
      stop.abort();
      clearInterval(timer);
    };
  }, [url, running, restarts]);

  return { log, ...status, restart: () => setRestarts(restarts + 1) };
}

async function readItems(response: Response, receive: (item: TapItem) => void): Promise<void> {
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  let buffer = "";
  for (let chunk = await reader?.read(); chunk && !chunk.done; chunk = await reader?.read()) {
    const { data, rest } = parseEvents(buffer + chunk.value);
    for (const text of data) receive(JSON.parse(text) as TapItem);
    buffer = rest;
  }
}
