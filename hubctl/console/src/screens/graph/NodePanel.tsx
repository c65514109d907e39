import { ClusterBadge, Facts, Panel, ServiceLink } from "../../components/basics";
import { Marks, NoMtls, resultFacts, ViewDetails } from "../../components/figures";
import { href, hrefWith, setParams } from "../../data/useLocation";
import { distinct, sortBy } from "../../logic/collections";
import { millis, protocol, reason } from "../../logic/format";
import type { Arrow, GraphNode, Grouping, Served } from "../../logic/graph";
import { load } from "../../logic/load";

interface Props {
  node: GraphNode;
  arrows: Arrow[];
  served?: Served;
  grouping: Grouping;
}

export function NodePanel({ node, arrows, served, grouping }: Props) {
  const inbound = arrows.filter((arrow) => arrow.to.id === node.id);
  const outbound = arrows.filter((arrow) => arrow.from.id === node.id);
  const services = distinct(inbound.flatMap((arrow) => arrow.services));
  const { cluster, namespace, workload } = node;
  const grouped = grouping.endsWith("namespace");
  return (
    <Panel kind={grouped ? "Namespace" : "Workload"} title={node.title} onClose={() => setParams({ node: "" })}>
      {served && <Marks marks={served.marks} />}
      <Facts
        facts={{
          Cluster: cluster && <ClusterBadge name={cluster} />,
          Namespace: grouped ? null : namespace,
          Services:
            grouped || services.length === 0
              ? null
              : services.map((service) => <ServiceLink key={service} service={service} />),
          ...(served && { Received: load(served.rates), ...resultFacts(served.rates) }),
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
        {sortBy(arrows, (arrow) => arrow.id).map((arrow) => (
          <li key={arrow.id}>
            <span>
              {arrow[end].title} {arrow[end].cluster && <ClusterBadge name={arrow[end].cluster} />}{" "}
              {arrow.plaintext && <NoMtls claim={arrow.claim} />}
            </span>
            <span>{load(arrow.rates)}</span>
            <Marks marks={arrow.marks} />
            <ViewDetails views={arrow} />
            <small>
              {arrow.protocols.map(protocol).join(", ")}
              {arrow.rates.p95Ms !== null && ` · p95 ${millis(arrow.rates.p95Ms)}`}
              {arrow.reasons.map((name) => ` · ${reason(name)}`)}
            </small>
          </li>
        ))}
      </ul>
    </>
  );
}
