// The links whose gateways cannot report them.

import type { Edge, Link, Links } from "../api";
import { crossesClusters } from "./rates";
import { isLost, type Members } from "./status";

type Ends = Pick<Link, "from" | "to">;

const UNMEASURED = {
  transport: null,
  splicing: "off",
  rttMs: null,
  lossShare: null,
  sentBytesPerSecond: 0,
  receivedBytesPerSecond: 0,
  paths: [],
  services: [],
} satisfies Partial<Link>;

const idOf = ({ from, to }: Ends) => `${from} ${to}`;

/**
 * The reported links, and those from clusters that no longer answer: hubctl remembers them, or servers have counted their
 * traffic. Such a link is down if it starts in a dead cluster or leads to a lost one, and else unknown.
 */
export function allLinks({ links, silent }: Links, edges: Edge[], members: Members): Link[] {
  const isDead = (name: string) => members.get(name)?.state === "dead";
  const called = edges
    .filter((edge) => crossesClusters(edge) && isDead(edge.source.cluster))
    .map((edge) => ({ from: edge.source.cluster, to: edge.destination.cluster }));

  const missing = new Map([...silent, ...called].map((ends) => [idOf(ends), ends]));
  for (const link of links) missing.delete(idOf(link));

  const stateOf = ({ from, to }: Ends) => (isDead(from) || isLost(members.get(to)) ? "down" : "unknown");
  return [...links, ...[...missing.values()].map((ends): Link => ({ ...ends, ...UNMEASURED, state: stateOf(ends) }))];
}
