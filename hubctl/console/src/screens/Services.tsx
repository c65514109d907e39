import { useMemo } from "preact/hooks";
import type { Presence } from "../api";
import { ClusterBadge, Heading, ServiceLink } from "../components/basics";
import { RATE_COLUMNS } from "../components/figures";
import { ChoiceFilter, NameFilter, SearchFilter } from "../components/filters";
import { Loaded, Notices } from "../components/states";
import { type Column, numberColumn, Table } from "../components/Table";
import { useMembers } from "../data/members";
import { usePoll } from "../data/usePoll";
import { matches, total } from "../logic/collections";
import { COMMANDS } from "../logic/commands";
import { NONE, percent, plural } from "../logic/format";
import { windowSeconds } from "../logic/location";
import { hasErrors } from "../logic/rates";
import { type ServiceRow, serviceRows, splitService, withoutDeadEndpoints } from "../logic/services";
import type { ScreenProps } from "./screen";

const BADGES_MAX = 4;

const COLUMNS: Column<ServiceRow>[] = [
  { title: "Service", sort: (row) => row.service, cell: (row) => <ServiceLink service={row.service} /> },
  { title: "Clusters", sort: (row) => row.clusters.length, cell: (row) => <ClusterBadges clusters={row.clusters} /> },
  {
    title: "Ready",
    help: "Ready endpoints, in all clusters",
    numeric: true,
    sort: ({ clusters }) => total(clusters, (it) => it.ready),
    cell: ({ clusters }) =>
      clusters.length === 0 ? NONE : `${total(clusters, (it) => it.ready)} of ${total(clusters, (it) => it.endpoints)}`,
  },
  ...RATE_COLUMNS,
  numberColumn("Between clusters", (row) => row.remoteShare, percent),
  numberColumn("Mutual TLS", (row) => row.rates.mtlsShare, percent),
];

export function Services({ params, mesh }: ScreenProps) {
  const services = usePoll("/api/services", {});
  const traffic = usePoll("/api/traffic", { window: windowSeconds(params) });
  const { search = "", cluster, namespace, show } = params;
  const members = useMembers();
  const all = useMemo(() => {
    const announced = serviceRows(services.data?.services ?? [], traffic.data?.edges ?? [], cluster);
    return announced.map((row) => ({ ...row, clusters: withoutDeadEndpoints(row.clusters, members) }));
  }, [services.data, traffic.data, cluster, members]);
  const rows = all.filter(
    (row) =>
      matches(search, row.service) &&
      (!namespace || splitService(row.service).namespace === namespace) &&
      (!cluster || row.clusters.some((it) => it.cluster === cluster)) &&
      (show !== "errors" || hasErrors(row.rates)) &&
      (show !== "exported" || row.clusters.some((it) => it.exported)),
  );
  return (
    <>
      <Heading title="Services" commands={[COMMANDS.services(params)]}>
        {services.data && `${rows.length < all.length ? `${rows.length} of ` : ""}${plural(all.length, "service")}`}
        {services.data && cluster && `, with the traffic to ${cluster}`}
      </Heading>
      <Notices of={[services, traffic]} />
      <div class="toolbar">
        <SearchFilter params={params} name="search" label="Filter by name" />
        <NameFilter
          params={params}
          name="cluster"
          label="Cluster"
          names={mesh.data?.clusters.map((it) => it.cluster) ?? []}
        />
        <NameFilter
          params={params}
          name="namespace"
          label="Namespace"
          names={all.map((row) => splitService(row.service).namespace)}
        />
        <ChoiceFilter
          params={params}
          name="show"
          label="Services"
          choices={[
            ["", "All services"],
            ["exported", "Exported"],
            ["errors", "With failures or denials"],
          ]}
        />
      </div>
      <div class="card">
        <Loaded from={services}>
          {() => (
            <Table
              columns={COLUMNS}
              rows={rows}
              id={(row) => row.service}
              sort={params.sort ?? ""}
              empty={all.length === 0 ? "No services yet" : "No service matches these filters"}
            />
          )}
        </Loaded>
      </div>
    </>
  );
}

function ClusterBadges({ clusters }: { clusters: Presence[] }) {
  return (
    <span class="badges">
      {clusters.slice(0, BADGES_MAX).map(({ cluster }) => (
        <ClusterBadge key={cluster} name={cluster} />
      ))}
      {clusters.length > BADGES_MAX && <span class="muted">+{clusters.length - BADGES_MAX}</span>}
    </span>
  );
}
