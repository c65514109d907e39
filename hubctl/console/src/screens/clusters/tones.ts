import type { Cluster, Link } from "../../api";
import type { Tone } from "../../logic/rates";

export const LINK_TONES: Record<Link["state"], Tone> = { up: "good", degraded: "warn", down: "bad" };

/** A cluster's state in one word. */
export function clusterStatus({ state, drain, unreachableFrom, revokedBy }: Cluster): { text: string; tone: Tone } {
  if (revokedBy?.length) return { text: "revoked", tone: "bad" };
  if (state === "dead" || state === "unreachable") return { text: state, tone: "bad" };
  if (drain) return { text: /^(leaving|drained)/.exec(drain)?.[0] ?? "draining", tone: "warn" };
  if (state === "unknown") return { text: state, tone: "idle" };
  return { text: state, tone: state === "stale" || unreachableFrom.length > 0 ? "warn" : "good" };
}
