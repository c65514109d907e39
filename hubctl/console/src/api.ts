// The documents that `hubctl dashboard` serves. Where a hubctl command prints the same data with `-o json`, the shape
// is the command's.

/** Each route with its query parameters and its response. */
export interface Routes {
  "/api/mesh": { query: NoQuery; response: Mesh };
  "/api/links": { query: { window: number }; response: Links };
  "/api/traffic": { query: { window: number }; response: Traffic };
  /** Without `service`, the history of the whole mesh. */
  "/api/history": { query: { service?: string }; response: History };
  "/api/services": { query: NoQuery; response: Services };
  "/api/service": { query: { name: string }; response: ServiceDetails };
  "/api/pods": { query: NoQuery; response: Pods };
  "/api/explain": { query: ExplainQuery; response: Explanation };
  "/api/findings": { query: NoQuery; response: Findings };
  "/api/hub": { query: NoQuery; response: Hub };
}

type NoQuery = Record<string, never>;

/** The body of a response whose status is not 200. */
export interface Failure {
  error: string;
  hint?: string | null;
}

/** A part of the mesh that did not answer; the rest of the document is valid. `cluster` is "" for the hub. */
export interface Problem {
  cluster: string;
  message: string;
}

// Clusters

export interface Mesh {
  meshId: string;
  /** The version of hubctl. */
  version: string;
  hubAvailable: boolean;
  /** When this console last had an answer from the hub, in Unix milliseconds. */
  hubAnsweredAtMs: number | null;
  clusters: Cluster[];
  problems: Problem[];
}

/**
 * A row of `hubctl clusters`. While the hub is unavailable, the lease and the summary are absent, and the other fields are
 * the last known ones.
 */
export interface Cluster {
  cluster: string;
  trustDomain: string;
  state: "live" | "stale" | "unreachable" | "dead" | "rejected" | "unknown";
  unreachableFrom: string[];
  revokedBy?: string[];
  /** The peers that have not accepted its CA. */
  notAcceptedBy?: string[];
  /** Null if the hub has no recent one. */
  summary?: Summary | null;
  lease?: string | null;
  /** The progress of a drain or an evacuation in words, or "". */
  drain?: string | null;
  gateways?: number | null;
  exports?: number | null;
  joinedAtMs?: number | null;
  /** Absent if the member is unrestricted. */
  scope?: Scope;
  /** Other instances of the member that are running, such as a restored backup. The hub has fenced them. */
  copies?: string[];
  /** Whether hubctl can query the cluster's agent. If not, only other clusters' measurements of it are shown. */
  connected: boolean;
}

/** What a member's agent has told the hub. Nobody has verified it. */
export interface Summary {
  ageMs: number;
  versions: { component: string; version: string; processes: number }[];
  /** The peers that it cannot reach, whose CA it has not accepted, and whose facts it has rejected. */
  unreachable: string[];
  notAccepted: string[];
  rejectedFactsOf: string[];
  /** How many peers did not fit into these lists. */
  omittedPeers: number;
  /** The first few of `rejectedObjectCount`. */
  rejectedObjects: string[];
  rejectedObjectCount: number;
  /** 0 if it is not known. */
  caExpiresAtMs: number;
}

/** What a member may do. An empty list allows nothing, and the entry `*` allows everything. */
export interface Scope {
  mayExport: string[];
  mayImport: string[];
  mayCallAs: string[];
  peers: string[];
}

// Live data

/** Fields are "" where they are unknown, such as for a plaintext client or a host outside the mesh. */
export interface Peer {
  cluster: string;
  namespace: string;
  workload: string;
}

/** Measurements over a window. Shares are between 0 and 1. */
export interface Rates {
  requestsPerSecond: number;
  requests: number;
  /** `succeeded`, `clientErrors`, `denied` and `failures` add up to `requests` plus `connections`. */
  succeeded: number;
  /** 4xx responses and their gRPC equivalents, without denials. */
  clientErrors: number;
  denied: number;
  failures: number;
  /** Attempts that failed and that the client repeated. They are not among `requests`. */
  retried: number;
  /** Attempts, final or repeated, for which the client chose a pod and could not connect to it. */
  unreached: number;
  /** The share that did not fail. It includes denials and client errors, so it is not the share of `succeeded`. */
  successRate: number | null;
  /** Successful connections have no entry. */
  outcomes: OutcomeCount[];
  /** Absent if it is empty, and in links and the history. */
  latency?: Histogram;
  p50Ms: number | null;
  p95Ms: number | null;
  p99Ms: number | null;
  connections: number;
  requestBytesPerSecond: number;
  responseBytesPerSecond: number;
  requestBytes: number;
  responseBytes: number;
  /** Requests and connections with and without mutual TLS. Those that never had a connection are in neither. */
  mtls: number;
  plaintext: number;
  /** Those among `plaintext` whose client has no sidecar, and was identified by its address. */
  claimed: number;
  mtlsShare: number | null;
}

export interface OutcomeCount {
  status: number | null;
  grpcStatus: number | null;
  /** "-" if there are none. The entry with "other" counts the outcomes that did not fit in the list. */
  flags: string;
  count: number;
}

/** The buckets that are not empty, in order. */
export type Histogram = [bucket: number, count: number][];

export interface Edge {
  source: Peer;
  destination: Peer;
  /** `namespace/name`, or a host. */
  service: string;
  protocol: "http" | "grpc" | "tcp" | "udp";
  /** Why the traffic left its cluster. */
  reason: string | null;
  rates: Rates;
  /** Whose figures `rates` has: the client's, unless the client completed nothing on this edge. */
  reportedBy: "client" | "server";
  /** The server's figures, if `rates` has the client's. */
  server: Rates | null;
  /** Retried or mirrored traffic, whose requests the client's other edges to the same service already count. */
  extra: boolean;
}

/** What a workload received for one service and version, according to its own proxies and to its clients. */
export interface WorkloadTraffic {
  workload: Peer;
  service: string;
  /** "" without a version label. */
  version: string;
  server: Rates | null;
  clients: Rates | null;
}

export interface Traffic {
  windowSeconds: number;
  edges: Edge[];
  workloads: WorkloadTraffic[];
  problems: Problem[];
}

export interface History {
  stepSeconds: number;
  /** `time` is in Unix seconds. */
  points: { time: number; rates: Rates }[];
  problems: Problem[];
}

/** Whether busy flows move to lanes. */
export type Splicing = "off" | "suggested" | "paused" | "on";

/** The connections between two gateways. */
export interface Path {
  gateway: string;
  remoteGateway: string;
  state: string;
  lossy?: boolean;
  reverse?: boolean;
  relays?: string[];
  lastError?: string;
  unreachableServices?: string[];
  transport: "quic" | "tcp" | null;
  splicing: Splicing;
  rttMs: number | null;
  lossShare: number | null;
  mtu: number | null;
  congestionWindowBytes: number | null;
}

/** The paths from one cluster to another. */
export interface Link {
  from: string;
  to: string;
  /** Only the page uses `unknown`, for a link whose gateways do not answer. */
  state: "up" | "degraded" | "down" | "unknown";
  transport: "quic" | "tcp" | "mixed" | null;
  splicing: Splicing;
  rttMs: number | null;
  lossShare: number | null;
  sentBytesPerSecond: number;
  receivedBytesPerSecond: number;
  paths: Path[];
  services: { service: string; rates: Rates }[];
}

export interface Links {
  links: Link[];
  /** Earlier links from clusters whose gateways no longer answer. */
  silent: Pick<Link, "from" | "to">[];
  problems: Problem[];
}

// Live requests: `/api/tap` sends each TapItem as the data of an unnamed server-sent event.

/** Empty filters are left out. `pod` is the name within `cluster` and `namespace`; `denied` is "true". */
export type TapQuery = Partial<
  Record<"cluster" | "namespace" | "workload" | "pod" | "service" | "method" | "path" | "status" | "denied", string>
>;

export interface TapEvent {
  /** RFC 3339. */
  time: string;
  /** The reporting pod, as `cluster/namespace/name`. */
  pod: string;
  reporter: "source" | "destination";
  source: Peer;
  destination: Peer;
  service: string;
  protocol: string;
  method: string | null;
  authority: string;
  /** Without the query string. */
  path: string;
  status: number | null;
  grpcStatus: string | null;
  flags: string;
  durationMs: number;
  requestBytes: number;
  responseBytes: number;
  mtls: boolean;
  /** Whether the client has no sidecar, and was identified by its address. Absent if the proxy does not say. */
  claimed?: boolean;
  /** Whether the client had no connection to a server, so that nothing was sent. */
  unconnected: boolean;
  reason: string | null;
  /** The rule that denied the request. */
  deniedBy: string | null;
  /** What went wrong, as in the access log. */
  error: string | null;
  traceId: string | null;
}

export type TapItem =
  | { type: "event"; event: TapEvent }
  | { type: "lost"; pod: string; count: number }
  /** All current problems, which replace the earlier ones. */
  | { type: "problems"; problems: Problem[] };

// Services and pods

/** A service in one cluster. */
export interface Presence {
  cluster: string;
  endpoints: number;
  ready: number;
  exported: boolean;
  /** How this cluster divides the requests of other clusters. */
  weights?: { ports: number[]; rule: string; splits: { name: string; weight: number }[] }[];
}

export interface Service {
  /** `namespace/name`. */
  service: string;
  clusters: Presence[];
  /** Such as `9080/http`. */
  ports: string[];
}

export interface Services {
  services: Service[];
  problems: Problem[];
}

/** A host that is not a Service has empty lists. */
export interface ServiceDetails extends Service {
  /** Rows of `hubctl routes`, with the cluster whose clients use them. */
  routes: { cluster: string; host: string; rule: string; matches: string; action: string }[];
  /** Rows of `hubctl policies` for a pod of the service in each cluster. */
  policies: { cluster: string; policy: string; object: string; says: string }[];
  problems: Problem[];
}

/** A pod with a sidecar, or an ingress or egress gateway. */
export interface Pod {
  cluster: string;
  namespace: string;
  name: string;
  workload: string;
  kind: "sidecar" | "ingress" | "egress";
}

export interface Pods {
  pods: Pod[];
  problems: Problem[];
}

// Explain

/** `from` and `url` are `--from` and `--to`. `header` has one `name: value` on each line. */
export interface ExplainQuery {
  from: string;
  url: string;
  method?: string;
  header?: string;
}

/** The parts of `hubctl explain -o json` that the console reads, and the text that the command prints. */
export interface Explanation {
  from: string;
  to: string;
  text: string;
  /** The SPIFFE ID that servers authenticate. */
  callerIdentity: string;
  /** Whether the caller is outside `may-call-as` in the scope of its cluster. Absent without a scope. */
  callerOutsideScope?: boolean;
  decision: {
    host: string;
    port: number;
    /** Time since the proxy's last contact with its agent; null while it is connected. */
    age_ms?: number | null;
    request?: string | null;
    because?: string[];
    decision: { revision: number; service: string | null; protocol: string; outcome: Outcome };
  };
  /** By `cluster/pod`. */
  servers: Record<string, Verdict>;
  /** Present if the client has no sidecar. `decision` is then its gateway's. */
  unmeshedClient?: UnmeshedClient;
}

/** What an east-west gateway would do with a connection of a pod without a sidecar. */
export interface UnmeshedClient {
  /** `namespace/name`. */
  pod: string;
  address: string;
  /** `cluster/name`. */
  gateway: string;
  /** The SPIFFE ID of the pod that has the address. */
  claimedIdentity: string | null;
  /** Why the gateway found no pod for the address. */
  unidentified: string | null;
  /** Why the gateway would deny the connection. */
  denied: string | null;
}

export type Outcome =
  | { outcome: "forward"; tiers: { targets: Target[] }[] }
  | { outcome: "redirect"; status: number; location: string }
  | { outcome: "passthrough" | "direct" | "refuse" };

export type Target =
  | { target: "local"; endpoint: string; address: string; expected: string | null }
  | { target: "named"; host: string; port: number }
  | {
      target: "remote";
      cluster: string;
      group: { service_account: string; labels: Record<string, string> };
      expected: string[];
      weight: number;
    };

/** What a server's proxy would do with the request. */
export interface Verdict {
  error?: string;
  because?: string[];
  /** The rate limits that count the request. */
  counted?: string[];
  transport?: { outcome?: { Err?: string } } | null;
  /** `ask` has the external authorizers that must also allow the request. */
  authorization?: { outcome?: { Err?: string }; ask?: { name: string }[] } | null;
}

// Findings

/** A row of `hubctl analyze --all-clusters`. */
export interface Finding {
  cluster: string;
  code: string;
  severity: "error" | "warning" | "info";
  object: string;
  path: string | null;
  message: string;
  hint: string | null;
}

export interface Findings {
  findings: Finding[];
  problems: Problem[];
}

// Hub

export interface Hub {
  nodes: HubNode[];
  certificates: Certificate[];
  /** The CA of each cluster whose status can be read. */
  authorities: Authority[];
  problems: Problem[];
}

/** A row of `hubctl hub status`. */
export interface HubNode {
  node?: number;
  address: string;
  role?: string;
  term?: number;
  appliedIndex?: number;
  revision?: number;
  stateDigest?: string;
  version?: string;
  featureLevel?: number;
  rttMs?: number;
  error?: string;
}

/** A row of `hubctl hub certificates`. */
export interface Certificate {
  kind: "root" | "next-root" | "previous-root" | "node" | "agent" | "operator";
  name: string;
  expiresAtMs: number | null;
  trusts: string[];
  problem: string | null;
}

/** `hubctl trust status`. Times are in Unix seconds. */
export interface Authority {
  cluster: string;
  trust_domain: string;
  fingerprint: string;
  provided: boolean;
  expires_at: number;
  problem: string | null;
  rotation: {
    phase: "announcing" | "reissuing" | "draining" | "retiring";
    from: string;
    to: string;
    waiting_for: { kind: string; name?: string }[];
    overlap_ends_at: number | null;
  } | null;
}
