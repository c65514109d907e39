import type { ServiceDetails } from "../../api";
import { Badge, Card } from "../../components/basics";
import { type Column, Table } from "../../components/Table";
import { distinct, groupBy } from "../../logic/collections";
import { plural } from "../../logic/format";

/** The routes and policies of a service. A rule that is the same in several clusters has one row. */
export function Rules({ details }: { details: ServiceDetails }) {
  const routes = merge(details.routes);
  const policies = merge(details.policies);
  const weights = merge(
    details.clusters.flatMap(({ cluster, weights = [] }) => weights.map((row) => ({ ...row, cluster }))),
  );
  return (
    <>
      {weights.length > 0 && (
        <Card title="Exported weights" aside={<span class="muted">For clients in other clusters</span>}>
          <Table
            rows={weights}
            id={(row) => row.id}
            empty="No weights"
            columns={[
              { title: "Ports", cell: (row) => row.ports.join(", ") },
              { title: "Rule", cell: (row) => <code>{row.rule}</code> },
              { title: "Weights", cell: (row) => row.splits.map(({ name, weight }) => `${name} ${weight}`).join(", ") },
              CLUSTERS,
            ]}
          />
        </Card>
      )}
      <Card title="Routes">
        <Table
          rows={routes}
          id={(row) => row.id}
          empty="No routing rules in the proxies of recent clients"
          columns={[
            { title: "Host", cell: (row) => row.host },
            { title: "Rule", cell: (row) => <code>{row.rule}</code> },
            { title: "Match", cell: (row) => row.matches },
            { title: "Action", cell: (row) => row.action },
            CLUSTERS,
          ]}
        />
      </Card>
      <Card title="Policies">
        <Table
          rows={policies}
          id={(row) => row.id}
          empty="No policies"
          columns={[
            { title: "Type", cell: (row) => row.policy },
            { title: "Object", cell: (row) => <code>{row.object || "(default)"}</code> },
            { title: "Effect", cell: (row) => row.says },
            CLUSTERS,
          ]}
        />
      </Card>
    </>
  );
}

const CLUSTERS: Column<{ clusters: string[] }> = {
  title: "Clusters",
  cell: ({ clusters }) => (
    <span class="badges" title={clusters.join(", ")}>
      {(clusters.length > 4 ? [plural(clusters.length, "cluster")] : clusters).map((name) => (
        <Badge key={name}>{name}</Badge>
      ))}
    </span>
  ),
};

function merge<T extends { cluster: string }>(rows: T[]) {
  const groups = groupBy(rows, (row) => JSON.stringify({ ...row, cluster: "" }));
  return [...groups].map(([id, same]) => ({ ...same[0], id, clusters: distinct(same.map((row) => row.cluster)) }));
}
