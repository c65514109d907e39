import type { Presence } from "../../api";
import { Badge, Card, ClusterBadge, Heading, Status } from "../../components/basics";
import { Chart, LATENCY_SERIES, requestSeries } from "../../components/Chart";
import { Loaded, Notices } from "../../components/states";
import { type Column, Table } from "../../components/Table";
import { TrafficTiles } from "../../components/TrafficTiles";
import { useMembers } from "../../data/members";
import { href } from "../../data/useLocation";
import { usePoll } from "../../data/usePoll";
import { COMMANDS } from "../../logic/commands";
import { duration, millis, rate } from "../../logic/format";
import { windowSeconds } from "../../logic/location";
import { splitService, withoutDeadEndpoints } from "../../logic/services";
import type { ScreenProps } from "../screen";
import { Clients } from "./Clients";
import { Responses } from "./Responses";
import { Rules } from "./Rules";
import { Splits } from "./Splits";
import { Versions } from "./Versions";

const ENDPOINT_COLUMNS: Column<Presence>[] = [
  { title: "Cluster", sort: (row) => row.cluster, cell: (row) => <ClusterBadge name={row.cluster} /> },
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
  const members = useMembers();
  const edges = traffic.data?.edges.filter((edge) => edge.service === service);
  return (
    <>
      <Heading title={name} commands={[COMMANDS.service(params)]}>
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
      <Card
        title="Versions"
        aside={<span class="muted">What each version received, including retries and mirrored requests</span>}
      >
        <Loaded from={traffic}>{({ workloads }) => <Versions workloads={workloads} service={service} />}</Loaded>
      </Card>
      <div class="columns">
        <Card title="Share by cluster">
          <Loaded from={traffic}>{() => <Splits edges={edges ?? []} />}</Loaded>
        </Card>
        <Card title="Endpoints">
          <Loaded from={details}>
            {({ clusters }) => (
              <Table
                columns={ENDPOINT_COLUMNS}
                rows={withoutDeadEndpoints(clusters, members)}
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
      <Card title="Responses" aside={<span class="muted">Status codes and response flags, by client and server</span>}>
        <Loaded from={traffic}>{() => <Responses edges={edges ?? []} />}</Loaded>
      </Card>
      {details.data && <Rules details={details.data} />}
    </>
  );
}
