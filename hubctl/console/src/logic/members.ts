// The list of members: what each one claims, and which of them need attention.

import type { Cluster, Summary } from "../api";
import { distinct, groupBy, matches, sortBy } from "./collections";
import { plural, relativeTime } from "./format";
import { clusterState, clusterStatus, isLost } from "./status";

/** A CA that expires within this time needs attention. */
const CA_WARNING_MS = 30 * 86_400_000;
/** The most names in a phrase. */
const NAMES_MAX = 3;

/** Such as `a, b, c and 9 more`. `count` includes names that the list lacks. */
export function someNames(names: string[], { count = names.length, most = NAMES_MAX } = {}): string {
  const shown = names.slice(0, most);
  return shown.join(", ") + (count > shown.length ? ` and ${(count - shown.length).toLocaleString("en-US")} more` : "");
}

export const memberVersions = ({ summary }: Cluster) => distinct(summary?.versions.map((it) => it.version) ?? []);

/** What is wrong according to a member's own summary. */
export function claimedProblems(summary: Summary | null | undefined, nowMs: number): string[] {
  if (!summary) return [];
  const { unreachable, notAccepted, rejectedFactsOf, omittedPeers, rejectedObjectCount, caExpiresAtMs } = summary;
  const about = (what: string, peers: string[]) => peers.length > 0 && `${what} ${someNames(peers)}`;

  const problems = [
    summary.versions.every((it) => it.component !== "gateway") && "runs no gateway",
    about("cannot reach", unreachable),
    about("has not accepted", notAccepted),
    about("rejects facts of", rejectedFactsOf),
    omittedPeers > 0 && `has no room to report on ${plural(omittedPeers, "other peer")}`,
    rejectedObjectCount > 0 && `rejects ${plural(rejectedObjectCount, "object")}`,
    caExpiresAtMs > 0 &&
      caExpiresAtMs - nowMs < CA_WARNING_MS &&
      `CA ${caExpiresAtMs > nowMs ? "expires" : "expired"} ${relativeTime(caExpiresAtMs, nowMs)}`,
  ];
  return problems.filter((problem) => problem !== false);
}

/** From 0 for a healthy member to 3 for a lost one. */
export function urgency(cluster: Cluster, nowMs: number): number {
  const { tone } = clusterStatus(cluster);
  if (tone === "bad") return 3;
  if (tone === "warn" || claimedProblems(cluster.summary, nowMs).length > 0) return 2;
  return tone === "idle" ? 1 : 0;
}

export interface MemberFilter {
  /** Words of the name or of a version. */
  search?: string;
  state?: string;
}

/** The members that pass the filter, the most urgent first. */
export function listMembers(clusters: Cluster[], { search = "", state }: MemberFilter, nowMs: number): Cluster[] {
  const passes = (it: Cluster) =>
    (!state || clusterState(it).text === state) && matches(search, it.cluster, ...memberVersions(it));
  return sortBy(clusters.filter(passes), (it) => `${3 - urgency(it, nowMs)} ${it.cluster}`);
}

export interface StateGroup {
  state: string;
  names: string[];
}

/** The members in each state. Both the states and the names are in alphabetical order. */
export function byState(clusters: Cluster[]): StateGroup[] {
  const groups = [...groupBy(clusters, (it) => clusterState(it).text)];
  const named = groups.map(([state, members]) => ({ state, names: distinct(members.map((it) => it.cluster)) }));
  return sortBy(named, (group) => group.state);
}

export const lostByState = (clusters: Cluster[]) => byState(clusters.filter(isLost));
