import type { Edge, Peer, Rates } from "../api";
import { total } from "./collections";

export type Tone = "good" | "warn" | "bad" | "idle";

/** Percentiles cannot be added, so the sum has the highest of each: an upper bound of the true percentile. */
export function sumRates(items: readonly { rates: Rates }[]): Rates {
  const parts = items.map((item) => item.rates);
  const sum = (field: keyof Rates) => total(parts, (part) => part[field] ?? 0);
  const measured = (field: keyof Rates) => parts.filter((part) => part[field] !== null);
  const highest = (field: keyof Rates) =>
    measured(field).reduce<number | null>((most, part) => Math.max(most ?? 0, part[field] ?? 0), null);
  const share = (field: keyof Rates) => {
    const weight = (part: Rates) => part.requests || part.connections;
    const all = total(measured(field), weight);
    return all === 0 ? null : total(measured(field), (part) => weight(part) * (part[field] ?? 0)) / all;
  };
  return {
    requestsPerSecond: sum("requestsPerSecond"),
    requests: sum("requests"),
    failures: sum("failures"),
    denied: sum("denied"),
    successRate: share("successRate"),
    p50Ms: highest("p50Ms"),
    p95Ms: highest("p95Ms"),
    p99Ms: highest("p99Ms"),
    connections: sum("connections"),
    requestBytesPerSecond: sum("requestBytesPerSecond"),
    responseBytesPerSecond: sum("responseBytesPerSecond"),
    requestBytes: sum("requestBytes"),
    responseBytes: sum("responseBytes"),
    mtlsShare: share("mtlsShare"),
  };
}

export const bytesPerSecond = (rates: Rates) => rates.requestBytesPerSecond + rates.responseBytesPerSecond;

export const isIdle = (rates: Rates) => rates.requests + rates.connections + bytesPerSecond(rates) === 0;

export function successTone(successRate: number | null): Tone {
  if (successRate === null) return "idle";
  return successRate < 0.95 ? "bad" : successRate < 0.995 ? "warn" : "good";
}

/** A denial is a policy at work, so on its own it is a warning. */
export function health(rates: Rates): Tone {
  if (isIdle(rates)) return "idle";
  const tone = successTone(rates.successRate ?? 1);
  return tone === "good" && rates.denied > 0 ? "warn" : tone;
}

export function crossesClusters({ source, destination }: Pick<Edge, "source" | "destination">): boolean {
  return source.cluster !== "" && destination.cluster !== "" && source.cluster !== destination.cluster;
}

export const peerId = (peer: Peer) => `${peer.cluster}/${peer.namespace}/${peer.workload}`;
