import type { Edge, Presence, Rates, Service } from "../api";
import { distinct, groupBy, sortBy, total } from "./collections";
import { severity, trafficMarks } from "./marks";
import { counted, crossesClusters, peerId, ratio, sumEdges } from "./rates";
import type { Members } from "./status";
import { type Views, views } from "./views";

export interface ServiceRow {
  service: string;
  clusters: Presence[];
  rates: Rates;
  remoteShare: number | null;
}

/** A host outside the mesh has no namespace. */
export function splitService(service: string): { namespace: string; name: string } {
  const slash = service.indexOf("/");
  return { namespace: service.slice(0, Math.max(slash, 0)), name: service.slice(slash + 1) };
}

/** Every Service, with or without traffic, and every other host that has traffic. `cluster` counts only the traffic to it. */
export function serviceRows(services: Service[], edges: Edge[], cluster = ""): ServiceRow[] {
  const known = new Map(services.map((service) => [service.service, service.clusters]));
  const traffic = groupBy(edges, (edge) => edge.service);
  return distinct([...known.keys(), ...traffic.keys()]).map((service) => {
    const own = (traffic.get(service) ?? []).filter((edge) => !cluster || edge.destination.cluster === cluster);
    return { service, clusters: known.get(service) ?? [], rates: sumEdges(own), remoteShare: remoteShare(own) };
  });
}

/** The endpoints of a dead cluster are known only from its last announcement, so none of them counts as ready. */
export function withoutDeadEndpoints(presences: Presence[], members: Members): Presence[] {
  return presences.map((it) => (members.get(it.cluster)?.state === "dead" ? { ...it, ready: 0 } : it));
}

/** The share of `part` in `all`: of requests, or of bytes where there are no requests, as with TCP. */
function share(part: Edge[], all: Edge[]): number | null {
  const hasRequests = all.some((edge) => counted(edge).requests > 0);
  const amount = (rates: Rates) => (hasRequests ? rates.requests : rates.requestBytes + rates.responseBytes);
  return ratio(total(part.map(counted), amount), total(all.map(counted), amount));
}

export const remoteShare = (edges: Edge[]) => share(edges.filter(crossesClusters), edges);

/** Where the clients of one cluster send their traffic. */
export interface Split {
  from: string;
  rates: Rates;
  /** The clients' own cluster comes first. */
  parts: { to: string; remote: boolean; reason: string | null; share: number }[];
}

export function splitsByCluster(edges: Edge[]): Split[] {
  const splits = [...groupBy(edges, (edge) => edge.source.cluster)].map(([from, all]) => {
    const groups = groupBy(all, (edge) => `${edge.destination.cluster} ${edge.reason ?? ""}`);
    const parts = [...groups.values()].map((part) => ({
      to: part[0].destination.cluster,
      remote: crossesClusters(part[0]),
      reason: part[0].reason,
      share: share(part, all) ?? 0,
    }));
    const ordered = sortBy(parts, (part) => `${Number(part.remote)} ${part.to} ${part.reason ?? ""}`);
    return { from, rates: sumEdges(all), parts: ordered.filter((part) => part.share > 0) };
  });
  return sortBy(splits, (split) => split.from).filter((split) => split.parts.length > 0);
}

/** The traffic from one client to one server in one protocol. */
export interface Call extends Views, Pick<Edge, "source" | "destination" | "protocol"> {
  id: string;
}

/** Calls in trouble come first, so that they are on the first page of a long table. */
export function calls(edges: Edge[]): Call[] {
  const groups = groupBy(edges, (edge) => `${peerId(edge.source)} ${peerId(edge.destination)} ${edge.protocol}`);
  const all = [...groups].map(([id, same]): Call => {
    const [{ source, destination, protocol }] = same;
    return { id, source, destination, protocol, ...views(same) };
  });
  return sortBy(all, (call) => `${2 - severity(trafficMarks(call))} ${call.id}`);
}
