import type { Cluster, Link } from "../../api";
import { Card, Command, Heading, Status, Tile } from "../../components/basics";
import { Chart, LATENCY_SERIES, requestSeries } from "../../components/Chart";
import { Figure } from "../../components/figures";
import { Icon } from "../../components/Icon";
import { Empty, Loaded, Notices } from "../../components/states";
import { type Column, numberColumn, Table, textColumn } from "../../components/Table";
import { TrafficTiles } from "../../components/TrafficTiles";
import { useMembers } from "../../data/members";
import { hrefWith } from "../../data/useLocation";
import { usePoll } from "../../data/usePoll";
import { sortBy } from "../../logic/collections";
import { COMMANDS } from "../../logic/commands";
import { byteRate, dialler, millis, NONE, percent, plural, rate, transport } from "../../logic/format";
import { allLinks } from "../../logic/links";
import { windowSeconds } from "../../logic/location";
import { linkSeverity, pairId, pairs } from "../../logic/map";
import { lossTone } from "../../logic/marks";
import { byState } from "../../logic/members";
import { LINK_TONES } from "../../logic/status";
import type { ScreenProps } from "../screen";
import { ClusterMap } from "./ClusterMap";
import { MemberList } from "./MemberList";
import { ClusterPanel, LinkPanel } from "./panels";

/** The names of more clusters do not fit around the map, so the list of members takes its place. */
const MAPPED_MAX = 30;

const COLUMNS: Column<Link>[] = [
  {
    title: "Link",
    sort: (link) => `${link.from} ${link.to}`,
    cell: (link) => (
      <a class="name" href={hrefWith({ link: pairId(link), cluster: "" })} onClick={() => scrollTo(0, 0)}>
        {link.from} → {link.to}
      </a>
    ),
  },
  { title: "State", sort: linkSeverity, cell: ({ state }) => <Status tone={LINK_TONES[state]}>{state}</Status> },
  textColumn("Transport", (link) => transport(link) + (link.splicing === "suggested" ? " (splicing suggested)" : "")),
  textColumn("Dialled by", dialler),
  numberColumn("RTT", (link) => link.rttMs, millis),
  {
    ...numberColumn("Loss", (link) => link.lossShare),
    cell: ({ lossShare }) => <Figure tone={lossTone(lossShare)}>{percent(lossShare)}</Figure>,
  },
  numberColumn("Sent", (link) => link.sentBytesPerSecond, byteRate),
  numberColumn("Received", (link) => link.receivedBytesPerSecond, byteRate),
  numberColumn("Services", (link) => link.services.length),
];

export function Clusters({ params, mesh }: ScreenProps) {
  const window = windowSeconds(params);
  const links = usePoll("/api/links", { window });
  const traffic = usePoll("/api/traffic", { window });
  const history = usePoll("/api/history", {});
  const clusters = sortBy(mesh.data?.clusters ?? [], (cluster) => cluster.cluster);
  const edges = traffic.data?.edges ?? [];
  const members = useMembers();
  const known = links.data && allLinks(links.data, edges, members);
  const lines = pairs(known ?? []);
  const isQueried = clusters.length === 0 || clusters.some((it) => it.connected);
  const isMapped = clusters.length <= MAPPED_MAX;
  const cluster = clusters.find(({ cluster }) => cluster === params.cluster);
  const pair = lines.find(({ id }) => id === params.link);
  const listed = (all: Link[]) =>
    sortBy(
      all.filter((link) => !cluster || [link.from, link.to].includes(cluster.cluster)),
      (link) => `${3 - linkSeverity(link)} ${link.from} ${link.to}`,
    );
  return (
    <>
      <Heading title="Clusters" commands={[COMMANDS.clusters()]}>
        The members of the mesh and the links between their gateways
      </Heading>
      <Notices of={[mesh, links, traffic, history]} />
      {clusters.map((member) => (
        <CopyNotice key={member.cluster} cluster={member} />
      ))}
      <div class="tiles">
        <ClustersTile clusters={mesh.data?.clusters} links={known} />
        <TrafficTiles edges={isQueried ? traffic.data?.edges : undefined} />
      </div>
      <div class="overview">
        {isMapped ? (
          <section class="card canvas" aria-label="Cluster map">
            <Loaded from={mesh}>
              {() =>
                clusters.length === 0 ? (
                  <Empty title="No clusters yet">
                    Add a cluster with <code>hubctl join-cluster</code>.
                  </Empty>
                ) : (
                  <ClusterMap
                    clusters={clusters}
                    pairs={lines}
                    edges={edges}
                    cluster={cluster?.cluster}
                    link={pair?.id}
                  />
                )
              }
            </Loaded>
          </section>
        ) : (
          <MemberList clusters={clusters} params={params} />
        )}
        {cluster ? (
          <ClusterPanel cluster={cluster} edges={edges} />
        ) : pair ? (
          <LinkPanel pair={pair} />
        ) : (
          <div class="charts">
            <Loaded from={history}>
              {(data) => (
                <>
                  <Chart title="Requests" history={data} series={requestSeries(data)} format={rate} />
                  <Chart title="Latency" history={data} series={LATENCY_SERIES} format={millis} />
                </>
              )}
            </Loaded>
          </div>
        )}
      </div>
      <Card
        title={cluster ? `Links of ${cluster.cluster}` : "Links"}
        aside={<Command text={COMMANDS.links({ ...params, cluster: cluster?.cluster })} />}
      >
        <Loaded from={links}>
          {() => (
            <Table
              columns={COLUMNS}
              rows={listed(known ?? [])}
              id={(link) => `${link.from} ${link.to}`}
              page={20}
              empty={
                isQueried
                  ? "No links. Gateways connect when one cluster imports a service from another."
                  : "Links are known only for the clusters that hubctl queries."
              }
            />
          )}
        </Loaded>
      </Card>
      {isMapped && clusters.length > 0 && <MemberList clusters={clusters} params={params} />}
    </>
  );
}

function CopyNotice({ cluster: { cluster, copies } }: { cluster: Cluster }) {
  if (!copies?.length) return null;
  return (
    <div class="notice warn" role="status">
      <Icon name="warning" />
      <div>
        <strong>A copy of {cluster} is running:</strong> {copies.join(", ")}
        <p>
          Stop it, or give it the name with <code>{`hubctl cluster handover ${cluster} --to <instance>`}</code>.
        </p>
      </div>
    </div>
  );
}

function ClustersTile({ clusters, links }: { clusters?: Cluster[]; links?: Link[] }) {
  const unhealthy = links?.filter((link) => link.state !== "up").length ?? 0;
  const notLive = byState(clusters ?? []).filter(({ state }) => state !== "live");
  return (
    <Tile label="Clusters" value={clusters ? clusters.length.toLocaleString("en-US") : NONE}>
      {links && links.length > 0 && <div>{`${links.length - unhealthy} of ${plural(links.length, "link")} up`}</div>}
      {notLive.map(({ state, names }) => (
        <div key={state}>{`${names.length} ${state}`}</div>
      ))}
    </Tile>
  );
}
