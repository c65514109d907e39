import type { Edge, Presence } from "../../api";
import { Badge, Card, Heading, PeerName, Status } from "../../components/basics";
import { Chart, LATENCY_SERIES, requestSeries } from "../../components/Chart";
import { Loaded, Notices } from "../../components/states";
import { type Column, numberColumn, RATE_COLUMNS, Table, textColumn } from "../../components/Table";
import { TrafficTiles } from "../../components/TrafficTiles";
import { href } from "../../data/useLocation";
import { usePoll } from "../../data/usePoll";
import { groupBy, sortBy } from "../../logic/collections";
import { command } from "../../logic/command";
import { bytes, count, duration, millis, rate } from "../../logic/format";
import { windowSeconds } from "../../logic/location";
import { crossesClusters, peerId, sumRates } from "../../logic/rates";
import { splitService } from "../../logic/services";
import type { ScreenProps } from "../screen";
import { Rules } from "./Rules";
import { Splits } from "./Splits";

const ENDPOINT_COLUMNS: Column<Presence>[] = [
  textColumn("Cluster", (row) => row.cluster),
  {
    title: "Ready",
    cell: ({ ready, endpoints }) => (
      <Status tone={endpoints === 0 ? "idle" : ready === 0 ? "bad" : ready < endpoints ? "warn" : "good"}>
        {ready} of {endpoints}
      </Status>
    ),
  },
  {
    title: "Export",
    cell: (row) => (row.exported ? <Badge tone="accent">exported</Badge> : <span class="muted">not exported</span>),
  },
];

export function Service({ params }: ScreenProps) {
  const service = params.name ?? "";
  const { namespace, name } = splitService(service);
  const window = windowSeconds(params);
  const details = usePoll("/api/service", { name: service });
  const traffic = usePoll("/api/traffic", { window });
  const history = usePoll("/api/history", { service });
  const edges = traffic.data?.edges.filter((edge) => edge.service === service);
  return (
    <>
      <Heading title={name} command={command("tap", { service })}>
        {[namespace ? `Service in ${namespace}` : "Host", ...(details.data?.ports ?? [])].join(" · ")}
        <span class="actions">
          <a href={href("graph", { search: service })}>Graph</a>
          <a href={href("requests", { service, watch: "1" })}>Live requests</a>
        </span>
      </Heading>
      <Notices of={[details, traffic, history]} />
      <div class="tiles">
        <TrafficTiles edges={edges} />
      </div>
      <Loaded from={history}>
        {(data) => (
          <div class="columns">
            <Chart title="Requests" history={data} series={requestSeries(data)} format={rate} />
            <Chart title="Latency" history={data} series={LATENCY_SERIES} format={millis} />
          </div>
        )}
      </Loaded>
      <div class="columns">
        <Card title="Share by cluster">
          <Loaded from={traffic}>{() => <Splits edges={edges ?? []} />}</Loaded>
        </Card>
        <Card title="Endpoints">
          <Loaded from={details}>
            {({ clusters }) => (
              <Table
                columns={ENDPOINT_COLUMNS}
                rows={clusters}
                id={(row) => row.cluster}
                empty="No cluster has a Service with this name"
              />
            )}
          </Loaded>
        </Card>
      </div>
      <Card
        title="Clients"
        aside={<span class="muted">Counts and bytes are totals of the last {duration(window)}</span>}
      >
        <Loaded from={traffic}>{() => <Clients edges={edges ?? []} />}</Loaded>
      </Card>
      {details.data && <Rules details={details.data} />}
    </>
  );
}

function Clients({ edges }: { edges: Edge[] }) {
  const rows = [...groupBy(edges, (edge) => peerId(edge.source))].map(([id, own]) => ({
    id,
    peer: own[0].source,
    rates: sumRates(own),
    remote: sumRates(own.filter(crossesClusters)),
  }));
  const columns: Column<(typeof rows)[number]>[] = [
    { title: "Client", sort: (row) => row.id, cell: (row) => <PeerName peer={row.peer} /> },
    ...RATE_COLUMNS,
    numberColumn("Denied", (row) => row.rates.denied, count),
    numberColumn("Sent to other clusters", (row) => row.remote.requestBytes, bytes),
    numberColumn("Received from other clusters", (row) => row.remote.responseBytes, bytes),
  ];
  return (
    <Table
      columns={columns}
      rows={sortBy(rows, (row) => row.id)}
      id={(row) => row.id}
      page={15}
      empty="No clients in this time window"
    />
  );
}
