import type { Authority, Certificate, Hub as HubDocument, HubNode } from "../api";
import { Badge, Card, ClusterBadge, Command, Heading, Message, Status, Tile } from "../components/basics";
import { Loaded, Notices } from "../components/states";
import { type Column, numberColumn, Table, textColumn } from "../components/Table";
import { usePoll } from "../data/usePoll";
import { sortBy } from "../logic/collections";
import { COMMANDS } from "../logic/commands";
import { fingerprint, millis, NONE, relativeTime } from "../logic/format";

const PHASES = ["announcing", "reissuing", "draining", "retiring"];

const NODE_COLUMNS: Column<HubNode>[] = [
  textColumn("Node", (node) => String(node.node ?? NONE)),
  { title: "Address", cell: (node) => <code>{node.address}</code> },
  { title: "Role", cell: ({ role }) => role && <Badge tone={role === "leader" ? "accent" : undefined}>{role}</Badge> },
  { title: "Status", cell: (node) => <Health problem={node.error} tone="bad" /> },
  textColumn("Version", (node) => node.version),
  numberColumn("Term", (node) => node.term),
  numberColumn("Applied index", (node) => node.appliedIndex),
  numberColumn("Revision", (node) => node.revision),
  numberColumn("RTT", (node) => node.rttMs, millis),
];

const CERTIFICATE_COLUMNS: Column<Certificate>[] = [
  textColumn("Kind", (row) => row.kind),
  textColumn("Name", (row) => fingerprint(row.name)),
  { title: "Expires", sort: (row) => row.expiresAtMs, cell: (row) => <Expiry unixMs={row.expiresAtMs} /> },
  { title: "Trusted roots", cell: (row) => <code>{row.trusts.map(fingerprint).join(", ")}</code> },
  { title: "Status", sort: (row) => row.problem, cell: (row) => <Health problem={row.problem} tone="warn" /> },
];

const AUTHORITY_COLUMNS: Column<Authority>[] = [
  { title: "Cluster", sort: (row) => row.cluster, cell: (row) => <ClusterBadge name={row.cluster} /> },
  textColumn("Trust domain", (row) => row.trust_domain),
  { title: "Root", cell: (row) => <code title={row.fingerprint}>{fingerprint(row.fingerprint)}</code> },
  textColumn("Source", (row) => (row.provided ? "provided" : "generated")),
  { title: "Expires", sort: (row) => row.expires_at, cell: (row) => <Expiry unixMs={row.expires_at * 1000} /> },
  { title: "Rotation", cell: (row) => <Rotation rotation={row.rotation} /> },
  { title: "Status", cell: (row) => <Health problem={row.problem} tone="warn" /> },
];

export function Hub() {
  const hub = usePoll("/api/hub", {});
  return (
    <>
      <Heading title="Hub">Nodes, certificates and rotations. Traffic continues while the hub is unavailable.</Heading>
      <Notices of={[hub]} />
      <Loaded from={hub}>
        {(data) => (
          <>
            <Summary {...data} />
            <Card title="Nodes" aside={<Command text={COMMANDS.hubNodes()} />}>
              <Table
                columns={NODE_COLUMNS}
                rows={data.nodes}
                id={(node) => `${node.node ?? ""} ${node.address}`}
                empty="No node status is available"
              />
            </Card>
            <Card title="Cluster CAs" aside={<Command text={COMMANDS.authorities()} />}>
              <div class="authorities">
                <Table
                  columns={AUTHORITY_COLUMNS}
                  rows={sortBy(data.authorities, (row) => row.cluster)}
                  id={(row) => row.cluster}
                  empty="No CA status is available"
                />
              </div>
            </Card>
            <Card title="Hub certificates" aside={<Command text={COMMANDS.hubCertificates()} />}>
              <Table
                columns={CERTIFICATE_COLUMNS}
                rows={data.certificates}
                id={(row) => `${row.kind} ${row.name}`}
                empty="No certificates were reported"
              />
            </Card>
          </>
        )}
      </Loaded>
    </>
  );
}

function Summary({ nodes, certificates, authorities }: HubDocument) {
  const up = nodes.filter((node) => !node.error);
  // A leader with a full disk has an error, and still leads.
  const leader = nodes.find((node) => node.role === "leader");
  const root = certificates.find((row) => row.kind === "root");
  const rotating = [
    ...(certificates.some((row) => row.kind.endsWith("-root")) ? ["the hub's root"] : []),
    ...authorities.filter((row) => row.rotation).map((row) => row.cluster),
  ];
  return (
    <div class="tiles">
      {nodes.length === 0 ? (
        // Without the operator credential no node is queried, which does not mean that the hub is down.
        <>
          <Tile label="Nodes up" value={NONE} />
          <Tile label="Leader" value={NONE} />
        </>
      ) : (
        <>
          <Tile
            label="Nodes up"
            value={`${up.length} of ${nodes.length}`}
            tone={up.length === 0 ? "bad" : up.length < nodes.length ? "warn" : "good"}
          />
          <Tile label="Leader" value={leader ? `Node ${leader.node ?? ""}` : "None"} tone={leader ? "good" : "bad"}>
            {leader?.term !== undefined && `term ${leader.term}`}
          </Tile>
        </>
      )}
      <Tile
        label="Root expires"
        tone={root?.problem ? "warn" : undefined}
        value={root?.expiresAtMs ? relativeTime(root.expiresAtMs, Date.now()) : NONE}
      >
        {root && fingerprint(root.name)}
      </Tile>
      <Tile label="Rotations in progress" value={root || rotating.length > 0 ? String(rotating.length) : NONE}>
        {rotating.join(", ")}
      </Tile>
    </div>
  );
}

function Health({ problem, tone }: { problem?: string | null; tone: "warn" | "bad" }) {
  if (!problem) return <Status tone="good">OK</Status>;
  return (
    <Status tone={tone}>
      <Message text={problem} />
    </Status>
  );
}

function Expiry({ unixMs }: { unixMs: number | null }) {
  if (unixMs === null) return <>{NONE}</>;
  return <span title={new Date(unixMs).toUTCString()}>{relativeTime(unixMs, Date.now())}</span>;
}

function Rotation({ rotation }: Pick<Authority, "rotation">) {
  if (!rotation) return <span class="muted">none</span>;
  const step = PHASES.indexOf(rotation.phase) + 1;
  const blockers = rotation.waiting_for.map(({ kind, name }) => [kind.replace("-", " "), name].join(" ").trim());
  return (
    <>
      <progress max={PHASES.length} value={step} /> Step {step} of {PHASES.length}: {rotation.phase}
      {blockers.length > 0 && (
        <small>
          Waiting for {blockers.slice(0, 5).join(", ")}
          {blockers.length > 5 && ` and ${blockers.length - 5} more`}
        </small>
      )}
      {rotation.overlap_ends_at !== null && (
        <small>The overlap ends {relativeTime(rotation.overlap_ends_at * 1000, Date.now())}</small>
      )}
    </>
  );
}
