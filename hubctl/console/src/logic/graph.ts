// Turns measured traffic into the nodes and arrows of the service graph.

import type { Edge, Peer, Rates } from "../api";
import { distinct, groupBy, matches, sortBy } from "./collections";
import { type Mark, serverMarks, severity, trafficMarks, worstFirst } from "./marks";
import { type Network, network } from "./network";
import { crossesClusters, hasErrors, isIdle, NO_TRAFFIC, peerId, sumRates } from "./rates";
import { splitService } from "./services";
import { callId, declineMarks, isSpillover, spilloverMarks } from "./spillover";
import { clusterMarks, type Members } from "./status";
import { claimNote } from "./unmeshed";
import { type Views, views } from "./views";
import type { Server } from "./workloads";

/** From fine to coarse. `merged-` groupings combine all clusters. */
export const GROUPINGS = ["workload", "merged-workload", "namespace", "merged-namespace"] as const;
export type Grouping = (typeof GROUPINGS)[number];

/** More arrows than this are unreadable, and take too long to lay out. */
export const ARROWS_MAX = 80;
/** More nodes than this do not fit on a screen. */
const NODES_MAX = 40;

export interface GraphNode extends Peer {
  id: string;
  title: string;
  subtitle: string;
}

export interface Arrow extends Views {
  id: string;
  from: GraphNode;
  to: GraphNode;
  /** Whether any of the traffic crosses clusters. */
  remote: boolean;
  services: string[];
  protocols: string[];
  reasons: string[];
  /** Whether any of the traffic had no mutual TLS. */
  plaintext: boolean;
  /** Says that clients were identified by address, or is "". */
  claim: string;
  marks: Mark[];
}

/** What a node received. */
export interface Served {
  rates: Rates;
  marks: Mark[];
}

const NO_LINKS = network([]);

export interface GraphFilter {
  cluster?: string;
  namespace?: string;
  search?: string;
  /** `errors` or `remote`. */
  show?: string;
}

/** An edge passes if one of its ends does, so that a namespace is shown with its clients and dependencies. */
export function filterEdges(
  edges: Edge[],
  { cluster, namespace, search, show }: GraphFilter,
  links = NO_LINKS,
): Edge[] {
  const passes = (peer: Peer, service: string) =>
    (!cluster || peer.cluster === cluster) &&
    (!namespace || [peer.namespace, splitService(service).namespace].includes(namespace)) &&
    (!search || matches(search, peerId(peer), service));
  // With the client's other edges to the service, the graph also has the workload that the requests spill over from.
  const spilling = new Set(edges.filter(isSpillover).map(callId));
  const isInTrouble = (edge: Edge) =>
    hasErrors(edge.rates) ||
    hasErrors(edge.server ?? edge.rates) ||
    links(edge).length > 0 ||
    spilling.has(callId(edge));
  return edges.filter(
    (edge) =>
      (passes(edge.source, "") || passes(edge.destination, edge.service)) &&
      (show !== "errors" || isInTrouble(edge)) &&
      (show !== "remote" || crossesClusters(edge)),
  );
}

/** Traffic within one node has no arrow. */
export function arrows(edges: Edge[], grouping: Grouping, links = NO_LINKS): Arrow[] {
  const ends = edges.map((edge) => {
    const [from, to] = [node(edge.source, "", grouping), node(edge.destination, edge.service, grouping)];
    return { ...edge, id: `${from.id} ${to.id}`, from, to };
  });
  const between = ends.filter(({ from, to }) => from.id !== to.id);
  return [...groupBy(between, (edge) => edge.id)].map(([id, group]) => {
    const both = views(group);
    return {
      ...both,
      id,
      from: group[0].from,
      to: group[0].to,
      remote: group.some(crossesClusters),
      services: distinct(group.map((edge) => edge.service)),
      protocols: distinct(group.map((edge) => edge.protocol)),
      reasons: distinct(group.map((edge) => edge.reason ?? "")),
      plaintext: group.some((edge) => edge.rates.plaintext > 0),
      claim: claimNote(group.map((edge) => edge.rates)),
      marks: worstFirst([...worstLink(group, links), ...spilloverMarks(group), ...trafficMarks(both)]),
    };
  });
}

function worstLink(edges: Edge[], links: Network): Mark[] {
  return sortBy(edges.filter((edge) => !isIdle(edge.rates)).map(links), severity, "descending")[0] ?? [];
}

/** What each node received, by id. This includes traffic that has no arrow, so that a group shows its inner failures. */
export function servedByNode(servers: Server[], grouping: Grouping): Map<string, Served> {
  const groups = groupBy(servers, ({ peer, service }) => node(peer, service, grouping).id);
  const served = (group: Server[]) => ({
    rates: sumRates(group.map((server) => server.rates)),
    marks: worstFirst([
      ...declineMarks(group.flatMap((server) => server.declines)),
      ...serverMarks(sumRates(group.map((server) => server.evidence))),
    ]),
  });
  return new Map([...groups].map(([id, group]) => [id, served(group)]));
}

/** Adds the state of each node's cluster to its marks, also for a node that has received nothing. */
export function withClusterMarks(served: Map<string, Served>, nodes: GraphNode[], members: Members) {
  const marked = nodes.flatMap(({ id, cluster }): [string, Served][] => {
    const ofCluster = clusterMarks(members.get(cluster));
    const { rates = NO_TRAFFIC, marks = [] } = served.get(id) ?? {};
    return ofCluster.length > 0 ? [[id, { rates, marks: [...ofCluster, ...marks] }]] : [];
  });
  return new Map([...served, ...marked]);
}

/** A destination without a known workload, such as an external host, is named after its service. */
function node(peer: Peer, service: string, grouping: Grouping): GraphNode {
  const called = splitService(service);
  const namespace = peer.namespace || called.namespace;
  const cluster = grouping.startsWith("merged-") ? "" : peer.cluster;
  if (grouping.endsWith("namespace")) {
    const id = `${cluster}/${namespace}`;
    return { id, cluster, namespace, workload: "", title: namespace || "outside the mesh", subtitle: "namespace" };
  }
  if (peer.workload)
    return { ...peer, cluster, id: peerId({ ...peer, cluster }), title: peer.workload, subtitle: namespace };
  const subtitle = called.namespace ? `service in ${namespace}` : namespace || "outside the mesh";
  const id = `${cluster}/${namespace}//${called.name}`;
  return { id, cluster, namespace, workload: "", title: called.name || "unknown client", subtitle };
}

/** The finest grouping at which all of the traffic fits. */
export function fittingGrouping(edges: Edge[]): Grouping {
  const fits = (all: Arrow[]) => all.length <= ARROWS_MAX && nodesOf(all).length <= NODES_MAX;
  // Within one namespace, grouping by namespace would leave nothing to draw.
  const candidates = GROUPINGS.map((name) => ({ name, all: arrows(edges, name) })).filter(({ all }) => all.length > 0);
  return (candidates.find(({ all }) => fits(all)) ?? candidates.at(-1))?.name ?? "workload";
}

/**
 * The arrows to draw. Those already `drawn` stay, idle if their traffic has stopped, so that the layout does not move
 * with the rates. Free places go to failing arrows first, then to the busiest. In a full graph, a new failing arrow
 * replaces a healthy one, and any new arrow replaces an idle one.
 */
export function retain(drawn: Arrow[], current: Arrow[]): Arrow[] {
  const live = new Set(current.map((arrow) => arrow.id));
  const known = new Set(drawn.map((arrow) => arrow.id));
  const stopped = drawn
    .filter((arrow) => !live.has(arrow.id))
    .map((arrow) => ({ ...arrow, ...views([]), plaintext: false, claim: "", marks: [] }));
  const rank = (arrow: Arrow) => 2 * Number(severity(arrow.marks) === 2) + Number(known.has(arrow.id));
  const busiest = sortBy(current, (arrow) => arrow.rates.requestsPerSecond, "descending");
  const chosen = [...sortBy(busiest, rank, "descending"), ...stopped].slice(0, ARROWS_MAX);
  return sortBy(chosen, (arrow) => arrow.id);
}

export function nodesOf(arrows: Arrow[]): GraphNode[] {
  const nodes = new Map(arrows.flatMap(({ from, to }) => [from, to]).map((node) => [node.id, node]));
  return sortBy([...nodes.values()], (node) => node.id);
}
