// A made-up mesh of any size, for sizes and states that a fleet on one machine cannot provide.

import type {
  Cluster,
  Edge,
  Link,
  Mesh,
  Peer,
  Rates,
  Routes,
  Service,
  Summary,
  TapEvent,
  TapItem,
  Traffic,
  UnmeshedClient,
} from "../../src/api";
import { groupBy } from "../../src/logic/collections";
import { crossesClusters, NO_TRAFFIC, sumEdges, sumRates } from "../../src/logic/rates";

export type Documents = { [Route in keyof Routes]?: Routes[Route]["response"] } & { "/api/tap"?: TapItem[] };

export interface Size {
  clusters: number;
  services: number;
}

export const LARGE: Size = { clusters: 20, services: 500 };

const REGIONS = ["eu-west", "us-east", "ap-south", "eu-north", "us-west"];
const TEAMS = ["storefront", "checkout", "catalog", "payments", "shipping"];
const ROLES = ["web", "api", "cart", "search", "pricing", "stock", "orders", "ledger", "cache", "store"];
const SERVICES_PER_NAMESPACE = 20;

/** A minute of traffic. What has no other result succeeded, and `successRate` is a short way to set `failures`. */
export function rates(requestsPerSecond: number, overrides: Partial<Rates> = {}): Rates {
  const requests = Math.round(requestsPerSecond * 60);
  const { connections = 0, clientErrors = 0, denied = 0, successRate } = overrides;
  const { failures = Math.round(requests * (1 - (successRate ?? 1))) } = overrides;
  const succeeded = requests + connections - clientErrors - denied - failures;
  const statuses = Object.entries({ 200: succeeded, 404: clientErrors, 403: denied, 500: failures });
  const outcomes = statuses.map(([status, count]) => ({ status: Number(status), grpcStatus: null, flags: "-", count }));
  const slow = Math.floor(requests / 10);
  return sumRates([
    {
      ...NO_TRAFFIC,
      ...{ requestsPerSecond, requests, succeeded, failures },
      outcomes: outcomes.filter(({ count }) => requests > 0 && count > 0),
      latency: [
        [28, requests - slow],
        [36, slow],
      ],
      requestBytesPerSecond: requestsPerSecond * 200,
      responseBytesPerSecond: requestsPerSecond * 3000,
      requestBytes: requests * 200,
      responseBytes: requests * 3000,
      mtls: requests + connections - (overrides.plaintext ?? 0),
      ...overrides,
    },
  ]);
}

/** An edge between two `cluster/namespace/workload` names, to the service of the destination. */
export function edge(from: string, to: string, measured: Rates = rates(1), overrides: Partial<Edge> = {}): Edge {
  const peer = (name: string): Peer => {
    const [cluster = "", namespace = "", workload = ""] = name.split("/");
    return { cluster, namespace, workload };
  };
  const ends = { source: peer(from), destination: peer(to) };
  const service = `${ends.destination.namespace}/${ends.destination.workload}`;
  return {
    ...ends,
    service,
    protocol: "http",
    reason: crossesClusters(ends) ? "no-local-endpoint" : null,
    rates: measured,
    reportedBy: "client",
    server: measured,
    extra: false,
    ...overrides,
  };
}

/** The document with these edges. The version of a workload is the end of its name, as in `cart-v2`. */
export function traffic(edges: Edge[]): Traffic {
  const workloads = edges.map(({ destination, service, rates, reportedBy, server }) => ({
    workload: destination,
    service,
    version: /-(v\d+)$/.exec(destination.workload)?.[1] ?? "",
    server: reportedBy === "server" ? { ...rates, retried: 0, unreached: 0 } : server,
    clients: reportedBy === "server" ? { ...NO_TRAFFIC, retried: rates.retried, unreached: rates.unreached } : rates,
  }));
  return { windowSeconds: 60, edges, workloads, problems: [] };
}

export function link(from: string, to: string, overrides: Partial<Link> = {}): Link {
  const measured = { rttMs: 20, lossShare: 0, sentBytesPerSecond: 0, receivedBytesPerSecond: 0 };
  return {
    from,
    to,
    state: "up",
    transport: "quic",
    splicing: "off",
    ...measured,
    paths: [],
    services: [],
    ...overrides,
  };
}

export function member(cluster: string, overrides: Partial<Cluster> = {}): Cluster {
  const trustDomain = `${cluster}.generated`;
  return { cluster, trustDomain, state: "live", unreachableFrom: [], connected: true, ...overrides };
}

/** An agent and a gateway of one version. */
export const running = (version: string) =>
  ["agent", "gateway"].map((component) => ({ component, version, processes: 1 }));

export function summary(overrides: Partial<Summary> = {}): Summary {
  return {
    ...{ ageMs: 4000, versions: running("0.7.0"), caExpiresAtMs: 0 },
    ...{ unreachable: [], notAccepted: [], rejectedFactsOf: [], omittedPeers: 0 },
    ...{ rejectedObjects: [], rejectedObjectCount: 0 },
    ...overrides,
  };
}

export function mesh(clusters: Cluster[]): Mesh {
  return { meshId: "generated", version: "0", hubAvailable: true, hubAnsweredAtMs: 0, clusters, problems: [] };
}

export function tapEvent(overrides: Partial<TapEvent> = {}): TapEvent {
  const { source, destination, service, protocol, reason } = edge("east/shop/web", "west/shop/cart");
  return {
    ...{ source, destination, service, protocol, reason },
    time: "2027-01-15T08:00:00Z",
    pod: "east/shop/web-1",
    reporter: "source",
    method: "GET",
    authority: "cart.shop:8080",
    path: "/items",
    status: 200,
    grpcStatus: null,
    flags: "-",
    durationMs: 4,
    requestBytes: 0,
    responseBytes: 512,
    mtls: true,
    unconnected: false,
    deniedBy: null,
    error: null,
    traceId: null,
    ...overrides,
  };
}

export function unmeshedClient(overrides: Partial<UnmeshedClient> = {}): UnmeshedClient {
  return {
    pod: "billing/worker-1",
    address: "10.1.0.7",
    gateway: "east/gateway-1",
    claimedIdentity: "spiffe://east.demo/ns/billing/sa/worker",
    unidentified: null,
    denied: null,
    ...overrides,
  };
}

/** `tick` changes the rates, but not which workloads call which. */
export function generate(size: Size, tick = 0) {
  const names = Array.from({ length: size.clusters }, (_, index) => numbered(REGIONS, index));
  const homes = (service: number) => [
    ...new Set([0, 3, 7].map((step) => names[(service + step) % names.length] ?? "")),
  ];
  const services = Array.from({ length: size.services }, (_, index): Service => ({
    service: `${numbered(TEAMS, Math.floor(index / SERVICES_PER_NAMESPACE))}/${numbered(ROLES, index % SERVICES_PER_NAMESPACE)}`,
    clusters: homes(index).map((cluster) => ({ cluster, endpoints: 3, ready: 3, exported: true })),
    ports: ["8080/http"],
  }));
  const edges = services.flatMap(({ service }, index) =>
    homes(index).flatMap((cluster) =>
      callees(index, size).map((callee) => {
        const target = homes(callee).includes(cluster) ? cluster : homes(callee)[0];
        const measured = rates(wave(index + callee, tick), { successRate: callee % 97 === 5 ? 0.8 : 1 });
        return edge(`${cluster}/${service}`, `${target ?? ""}/${services[callee]?.service ?? ""}`, measured);
      }),
    ),
  );
  const points = Array.from({ length: size.services > 0 ? 90 : 0 }, (_, step) => ({
    time: 1_800_000_000 + 10 * (tick + step),
    rates: rates(300 + wave(1, (tick + step) / 5)),
  }));
  const problems: [] = [];
  return {
    "/api/mesh": mesh(names.map((name, index) => member(name, { state: index === 11 ? "stale" : "live" }))),
    "/api/traffic": traffic(edges),
    "/api/links": { links: links(edges), silent: [], problems },
    "/api/history": { stepSeconds: 10, points, problems },
    "/api/services": { services, problems },
    "/api/service": {
      service: "",
      clusters: services[0]?.clusters ?? [],
      ports: [],
      routes: [],
      policies: [],
      problems,
    },
    "/api/pods": { pods: [], problems },
    "/api/findings": { findings: [], problems },
    "/api/hub": { nodes: [], certificates: [], authorities: [], problems },
  } satisfies Documents;
}

/** The services of a namespace form a tree, and so do the namespaces. */
function callees(index: number, size: Size): number[] {
  const position = index % SERVICES_PER_NAMESPACE;
  const first = index - position;
  const within = [2 * position + 1, 2 * position + 2].filter((child) => child < SERVICES_PER_NAMESPACE);
  const beyond = position === 1 || position === 2 ? [2 * first + position * SERVICES_PER_NAMESPACE] : [];
  return [...within.map((child) => first + child), ...beyond].filter((callee) => callee < size.services);
}

function links(edges: Edge[]): Link[] {
  const groups = groupBy(edges.filter(crossesClusters), (it) => `${it.source.cluster} ${it.destination.cluster}`);
  return [...groups.values()].map((group, index) =>
    link(group[0].source.cluster, group[0].destination.cluster, {
      state: index % 50 === 7 ? "down" : index % 50 === 4 ? "degraded" : "up",
      rttMs: 10 + (index % 90),
      sentBytesPerSecond: sumEdges(group).requestBytesPerSecond,
      receivedBytesPerSecond: sumEdges(group).responseBytesPerSecond,
      services: [...groupBy(group, (it) => it.service)].map(([service, own]) => ({ service, rates: sumEdges(own) })),
    }),
  );
}

function numbered(words: string[], index: number): string {
  return `${words[index % words.length] ?? ""}-${Math.floor(index / words.length) + 1}`;
}

function wave(seed: number, tick: number): number {
  return 60 + 50 * Math.sin(seed * 1.7 + tick);
}
