import type { ExplainQuery, Peer, Pod, Problem, TapEvent, TapItem } from "../api";
import { isGrpcFailure } from "./outcomes";
import { peerId, type Tone } from "./rates";
import { BY_ADDRESS } from "./unmeshed";

/** The most requests that the page keeps. */
export const KEPT = 200;

export interface TapRow extends TapEvent {
  id: number;
}

export interface TapLog {
  /** Newest first. */
  rows: TapRow[];
  received: number;
  /** Requests that the proxies dropped to stay within their rate limit. */
  lost: number;
  problems: Problem[];
}

export const EMPTY_LOG: TapLog = { rows: [], received: 0, lost: 0, problems: [] };

export function appendItems(log: TapLog, items: TapItem[]): TapLog {
  let { received, lost, problems } = log;
  const rows: TapRow[] = [];
  for (const item of items) {
    if (item.type === "event") rows.push({ ...item.event, id: ++received });
    if (item.type === "lost") lost += item.count;
    if (item.type === "problems") problems = item.problems;
  }
  return { rows: [...rows.reverse(), ...log.rows].slice(0, KEPT), received, lost, problems };
}

export function outcome(event: TapEvent): { text: string; tone: Tone } {
  const { status, grpcStatus } = event;
  if (event.deniedBy !== null) return { text: status ? `${status} denied` : "denied", tone: "warn" };
  if (grpcStatus !== null && !["0", "OK"].includes(grpcStatus)) {
    return { text: `gRPC ${grpcStatus}`, tone: isGrpcFailure(grpcStatus) ? "bad" : "warn" };
  }
  const flags = event.flags === "-" ? "" : event.flags;
  if (status)
    return { text: `${status} ${flags}`.trim(), tone: status >= 500 ? "bad" : status >= 400 ? "warn" : "good" };
  return flags ? { text: flags, tone: "bad" } : { text: "closed", tone: "idle" };
}

export function security({ mtls, claimed, unconnected }: TapEvent): string {
  if (claimed) return `Plain text to the gateway, ${BY_ADDRESS}${unconnected ? "; not connected to a server" : ""}`;
  if (unconnected) return "Not connected";
  return mtls ? "Mutual TLS" : "No mutual TLS";
}

/** The value of `hubctl explain --from`. Several namespaces may have a workload's name; a gateway is named without. */
export function proxyName({ cluster, namespace, workload }: Peer, isGateway: boolean): string {
  return [cluster, isGateway ? "" : namespace, workload].filter(Boolean).join("/");
}

/** The query that explains a request like this one; null if its client is not in the mesh. */
export function explainQuery(
  { source, authority, path, method, protocol }: TapEvent,
  pods: Pod[],
): ExplainQuery | null {
  if (!source.cluster || !source.workload || !authority) return null;
  const from = proxyName(
    source,
    pods.some((pod) => pod.kind !== "sidecar" && peerId(pod) === peerId(source)),
  );
  if (method === null) return { from, url: protocol === "udp" ? `udp://${authority}` : authority };
  return { from, url: `http://${authority}${path}`, method };
}
