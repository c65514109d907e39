import type { Cluster } from "../../api";
import { Badge, Card, Status } from "../../components/basics";
import { ChoiceFilter, SearchFilter } from "../../components/filters";
import { type Column, Table, textColumn } from "../../components/Table";
import { hrefWith } from "../../data/useLocation";
import { NONE } from "../../logic/format";
import type { Params } from "../../logic/location";
import { byState, claimedProblems, listMembers, memberVersions, urgency } from "../../logic/members";
import { clusterStatus } from "../../logic/status";

const COLUMNS: Column<Cluster>[] = [
  {
    title: "Cluster",
    sort: (row) => row.cluster,
    cell: ({ cluster, scope }) => (
      <>
        <a class="name" href={hrefWith({ cluster, link: "" })} onClick={() => scrollTo(0, 0)}>
          {cluster}
        </a>{" "}
        {scope && <Badge>scoped</Badge>}
      </>
    ),
  },
  {
    title: "State",
    sort: (row) => -urgency(row, Date.now()),
    cell: (row) => <Status tone={clusterStatus(row).tone}>{clusterStatus(row).text}</Status>,
  },
  textColumn("Version", (row) => memberVersions(row).join(", ") || NONE),
  {
    title: "Reported problems",
    help: "From the summary that the cluster's agent has sent to the hub",
    cell: ({ summary }) => {
      const problems = claimedProblems(summary, Date.now());
      return problems.length > 0 ? problems.join("; ") : <span class="muted">{summary ? "none" : "no summary"}</span>;
    },
  },
];

/** All members with their states, the most urgent first. */
export function MemberList({ clusters, params }: { clusters: Cluster[]; params: Params }) {
  const counts = new Map(byState(clusters).map(({ state, names }) => [state, names.length]));
  // The filter in effect stays visible when its last member recovers.
  if (params.state && !counts.has(params.state)) counts.set(params.state, 0);
  const states = [...counts].map(([state, count]): [string, string] => [state, `${state} (${count})`]);

  const filters = (
    <div class="toolbar">
      <SearchFilter params={params} name="search" label="Name or version" />
      <ChoiceFilter params={params} name="state" label="State" choices={[["", "All states"], ...states]} />
    </div>
  );
  return (
    <Card title="Members" aside={filters}>
      <Table
        columns={COLUMNS}
        rows={listMembers(clusters, params, Date.now())}
        id={(row) => row.cluster}
        page={20}
        empty="No member matches these filters"
      />
    </Card>
  );
}
