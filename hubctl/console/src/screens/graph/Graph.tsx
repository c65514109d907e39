import { useMemo, useRef } from "preact/hooks";
import type { Link, Traffic } from "../../api";
import { Heading } from "../../components/basics";
import { ChoiceFilter, NameFilter, SearchFilter } from "../../components/filters";
import { Empty, Loaded, Notices } from "../../components/states";
import { useMembers } from "../../data/members";
import { href } from "../../data/useLocation";
import { usePoll } from "../../data/usePoll";
import { COMMANDS } from "../../logic/commands";
import {
  type Arrow,
  arrows,
  ARROWS_MAX,
  filterEdges,
  fittingGrouping,
  type Grouping,
  GROUPINGS,
  nodesOf,
  retain,
  servedByNode,
  withClusterMarks,
} from "../../logic/graph";
import { type Params, windowSeconds } from "../../logic/location";
import { network } from "../../logic/network";
import { servers } from "../../logic/workloads";
import type { ScreenProps } from "../screen";
import { Drawing } from "./Drawing";
import { NodePanel } from "./NodePanel";

const GROUPING_NAMES: Record<Grouping, string> = {
  workload: "By workload",
  "merged-workload": "By workload, clusters merged",
  namespace: "By namespace",
  "merged-namespace": "By namespace, clusters merged",
};

export function Graph({ params, mesh }: ScreenProps) {
  const traffic = usePoll("/api/traffic", { window: windowSeconds(params) });
  const links = usePoll("/api/links", { window: windowSeconds(params) });
  const peers = traffic.data?.edges.flatMap((edge) => [edge.source, edge.destination]) ?? [];
  const { cluster, namespace, search, show, group } = params;
  return (
    <>
      <Heading title="Service graph" commands={[COMMANDS.graphInbound(params), COMMANDS.graphOutbound(params)]}>
        Which workloads call which, in every cluster
      </Heading>
      <Notices of={[traffic, links]} />
      <div class="toolbar">
        <SearchFilter params={params} name="search" label="Filter by name" />
        <NameFilter
          params={params}
          name="cluster"
          label="Cluster"
          names={mesh.data?.clusters.map((it) => it.cluster) ?? []}
        />
        <NameFilter params={params} name="namespace" label="Namespace" names={peers.map((peer) => peer.namespace)} />
        <ChoiceFilter
          params={params}
          name="show"
          label="Traffic"
          choices={[
            ["", "All traffic"],
            ["remote", "Between clusters"],
            ["errors", "Failures and denials"],
          ]}
        />
        <ChoiceFilter
          params={params}
          name="group"
          label="Grouping"
          choices={[["", "Automatic grouping"], ...Object.entries(GROUPING_NAMES)]}
        />
      </div>
      <Loaded from={traffic}>
        {(data) => (
          <View
            key={JSON.stringify([cluster, namespace, search, show, group])}
            traffic={data}
            links={links.data?.links}
            params={params}
          />
        )}
      </Loaded>
    </>
  );
}

/** The graph for one choice of filters. It remembers its grouping and arrows, so that refreshes do not move it. */
function View({ traffic, links, params }: { traffic: Traffic; links?: Link[]; params: Params }) {
  const { cluster, namespace, search, show, group } = params;
  const memory = useRef<{ grouping?: Grouping; drawn: Arrow[] }>({ drawn: [] });
  const members = useMembers();
  const { grouping, all, drawn, served } = useMemo(() => {
    const crossed = network(links ?? []);
    const filtered = filterEdges(traffic.edges, { cluster, namespace, search, show }, crossed);
    const grouping = GROUPINGS.find((name) => name === group) ?? memory.current.grouping ?? fittingGrouping(filtered);
    const all = arrows(filtered, grouping, crossed);
    const drawn = retain(memory.current.drawn, all);
    if (drawn.length > 0) memory.current = { grouping, drawn };
    // A filter that hides some of a workload's clients must not change its health.
    const received = servedByNode(servers(traffic, crossed), grouping);
    return { grouping, all, drawn, served: withClusterMarks(received, nodesOf(drawn), members) };
  }, [traffic, links, members, cluster, namespace, search, show, group]);

  if (drawn.length === 0) {
    return (
      <div class="card canvas graph">
        {traffic.edges.length === 0 ? (
          <Empty title="No traffic in this time window">Workloads appear a few seconds after they send requests.</Empty>
        ) : (
          <Empty title="No traffic to draw with these filters">
            <a href={href("graph")}>Clear the filters</a>
          </Empty>
        )}
      </div>
    );
  }
  const node = nodesOf(drawn).find(({ id }) => id === params.node);
  const notes = [
    grouping !== "workload" && !group && `Grouped ${GROUPING_NAMES[grouping].toLowerCase()} to fit.`,
    all.length > ARROWS_MAX &&
      `Showing ${ARROWS_MAX} of ${all.length} connections: failing ones first, then the busiest.`,
  ].filter(Boolean);
  return (
    <div class="with-panel graph">
      <Drawing
        arrows={drawn}
        served={served}
        selected={node?.id}
        note={notes.length > 0 ? `${notes.join(" ")} Use the filters to see more detail.` : ""}
      />
      {node && <NodePanel node={node} arrows={all} served={served.get(node.id)} grouping={grouping} />}
    </div>
  );
}
