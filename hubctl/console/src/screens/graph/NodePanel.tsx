import { Badge, Facts, load, Panel, ServiceLink, Success } from "../../components/basics";
import { href, hrefWith, setParams } from "../../data/useLocation";
import { distinct, sortBy } from "../../logic/collections";
import { count, millis, reason } from "../../logic/format";
import type { Arrow, GraphNode, Grouping } from "../../logic/graph";

export function NodePanel({ node, arrows, grouping }: { node: GraphNode; arrows: Arrow[]; grouping: Grouping }) {
  const inbound = arrows.filter((arrow) => arrow.to.id === node.id);
  const outbound = arrows.filter((arrow) => arrow.from.id === node.id);
  const services = distinct(inbound.flatMap((arrow) => arrow.services));
  const { cluster, namespace, workload } = node;
  const grouped = grouping.endsWith("namespace");
  return (
    <Panel kind={grouped ? "Namespace" : "Workload"} title={node.title} onClose={() => setParams({ node: "" })}>
      <Facts
        facts={{
          Cluster: cluster,
          Namespace: grouped ? null : namespace,
          Services:
            grouped || services.length === 0
              ? null
              : services.map((service) => <ServiceLink key={service} service={service} />),
        }}
      />
      <div class="actions">
        {grouped && namespace && (
          <a href={hrefWith({ cluster, namespace, group: cluster ? "workload" : "merged-workload", node: "" })}>
            Show workloads
          </a>
        )}
        {workload && grouping === "merged-workload" && (
          <a href={hrefWith({ search: `/${namespace}/${workload}`, group: "workload", node: "" })}>Show clusters</a>
        )}
        {namespace && <a href={href("requests", { cluster, namespace, workload, watch: "1" })}>Live requests</a>}
        {workload && cluster && <a href={href("explain", { from: `${cluster}/${workload}` })}>Explain a request</a>}
      </div>
      <Neighbors title="Inbound" arrows={inbound} end="from" />
      <Neighbors title="Outbound" arrows={outbound} end="to" />
    </Panel>
  );
}

function Neighbors({ title, arrows, end }: { title: string; arrows: Arrow[]; end: "from" | "to" }) {
  if (arrows.length === 0) return null;
  return (
    <>
      <h3>{title}</h3>
      <ul class="rows">
        {sortBy(arrows, (arrow) => arrow.id).map(({ id, rates, reasons, [end]: other }) => (
          <li key={id}>
            <span>
              {other.title} {other.cluster && <Badge>{other.cluster}</Badge>}
            </span>
            <span>{load(rates)}</span>
            <small>
              <Success rates={rates} /> success · p95 {millis(rates.p95Ms)}
              {rates.denied > 0 && ` · ${count(rates.denied)} denied`}
              {reasons.map((name) => ` · ${reason(name)}`)}
            </small>
          </li>
        ))}
      </ul>
    </>
  );
}
