// The states of clusters and links, as words and colors. Every screen takes a cluster's state from here.

import type { Cluster, Link } from "../api";
import type { Mark } from "./marks";
import type { Tone } from "./rates";

export const LINK_TONES: Record<Link["state"], Tone> = { up: "good", degraded: "warn", down: "bad", unknown: "idle" };

const STATE_TONES: Record<Cluster["state"], Tone> = {
  live: "good",
  stale: "warn",
  unreachable: "bad",
  dead: "bad",
  rejected: "bad",
  unknown: "idle",
};

/** The clusters of the mesh, by name. */
export type Members = ReadonlyMap<string, Cluster>;

export const byName = (clusters: Cluster[]): Members => new Map(clusters.map((it) => [it.cluster, it]));

export interface ClusterStatus {
  text: string;
  tone: Tone;
}

/** Whether a cluster runs and is reached, without what an operator has done to it. */
export function clusterState({ state, unreachableFrom, revokedBy, notAcceptedBy }: Cluster): ClusterStatus {
  if (state !== "live")
    return revokedBy?.length ? { text: "revoked", tone: "bad" } : { text: state, tone: STATE_TONES[state] };

  // Any member can claim these, which must not hide that the others reach the cluster.
  const isDisputed = [unreachableFrom, revokedBy, notAcceptedBy].some((members) => members?.length);
  return { text: state, tone: isDisputed ? "warn" : STATE_TONES[state] };
}

/** The state of a cluster, followed by its copy and its drain. `live` is left out if anything follows. */
export function clusterStatus(cluster: Cluster): ClusterStatus {
  const state = clusterState(cluster);
  const { copies, drain } = cluster;
  const marks = [
    ...(copies?.length ? ["has a copy"] : []),
    ...(drain ? [/^(leaving|drained|evacuated|evacuating)/.exec(drain)?.[0] ?? "draining"] : []),
  ];
  if (marks.length === 0) return state;

  const words = state.text === "live" ? marks : [state.text, ...marks];
  return { text: words.join(", "), tone: state.tone === "bad" ? "bad" : "warn" };
}

/** The status to show next to a cluster's name, or null if there is nothing to say. */
export function notableStatus(cluster: Cluster | undefined): ClusterStatus | null {
  const status = cluster && clusterStatus(cluster);
  return status && status.text !== "live" ? status : null;
}

/** Whether calls from other clusters cannot be served there. */
export const isLost = (cluster: Cluster | undefined) => cluster !== undefined && clusterState(cluster).tone === "bad";

/** The mark of a workload in a dead cluster, whose earlier traffic may still look healthy. */
export function clusterMarks(cluster: Cluster | undefined): Mark[] {
  return cluster?.state === "dead" ? [{ tone: "bad", text: "cluster dead" }] : [];
}

/** The progress of a drain or an evacuation, under its name. */
export function drainFact({ drain }: Cluster): Record<string, string> {
  if (!drain) return {};
  return drain.startsWith("evacuat") ? { Evacuation: drain.replace(/^evacuating: /, "") } : { Drain: drain };
}

/** One list of a scope in words. */
export function scopeEntries(entries: string[]): string {
  return entries.includes("*") ? "all" : entries.join(", ") || "none";
}
