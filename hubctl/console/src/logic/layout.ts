// Places the service graph. The result depends only on which arrows exist, not on their rates.

import { type EdgeLabel, Graph, type GraphLabel, layout, type NodeLabel } from "@dagrejs/dagre";
import { distinct } from "./collections";
import { type Arrow, nodesOf } from "./graph";
import type { Point } from "./map";

export const NODE = { width: 172, height: 52 };
/** The room for a cluster's name, at the top of its box. */
const HEADING = 14;

/** `x` and `y` are the top left corner. */
export interface Box extends Point {
  width: number;
  height: number;
}

export interface Layout {
  bounds: Box;
  nodes: Map<string, Box>;
  clusters: Map<string, Box>;
  arrows: Map<string, { path: string; label: Point }>;
}

export function layOut(arrows: Arrow[]): Layout {
  const nodes = nodesOf(arrows);
  const clusters = distinct(nodes.map((node) => node.cluster));
  const graph = new Graph<GraphLabel, NodeLabel, EdgeLabel>({ compound: true });
  graph.setGraph({ rankdir: "LR", nodesep: 20, edgesep: 26, ranksep: 28, marginx: 24, marginy: 24 + HEADING });
  // Dagre uses ids as keys of plain objects, where a cluster called `constructor` would clash without a prefix.
  for (const cluster of clusters) graph.setNode(`cluster ${cluster}`, { width: 0, height: 0 });
  for (const node of nodes) {
    graph.setNode(node.id, { ...NODE });
    if (node.cluster) graph.setParent(node.id, `cluster ${node.cluster}`);
  }
  for (const { from, to } of arrows) graph.setEdge(from.id, to.id, { width: 56, height: 8, labelpos: "c" });
  layout(graph);

  const box = (id: string): Box => {
    const { x = 0, y = 0, width, height } = graph.node(id);
    return { x: x - width / 2, y: y - height / 2, width, height };
  };
  const route = ({ from, to }: Arrow) => {
    const { points = [], x = 0, y = 0 } = graph.edge(from.id, to.id);
    return { path: curve(box(from.id), points.slice(1, -1), box(to.id)), label: { x, y } };
  };
  const withHeading = ({ y, height, ...rest }: Box) => ({ ...rest, y: y - HEADING, height: height + HEADING });
  const { width = 0, height = 0 } = graph.graph();
  return {
    bounds: { x: 0, y: 0, width, height: height - HEADING },
    nodes: new Map(nodes.map(({ id }) => [id, box(id)])),
    clusters: new Map(clusters.map((name) => [name, withHeading(box(`cluster ${name}`))])),
    arrows: new Map(arrows.map((arrow) => [arrow.id, route(arrow)])),
  };
}

/** An SVG path through the waypoints that leaves and enters the boxes horizontally. */
function curve(from: Box, waypoints: Point[], to: Box): string {
  const forward = from.x < to.x;
  // Arrows at one side of a box fan out slightly, so that their heads stay apart.
  const port = (box: Box, right: boolean, toward: Point | undefined): Point => {
    const middle = box.y + box.height / 2;
    const offset = Math.max(-16, Math.min(16, ((toward?.y ?? middle) - middle) / 5));
    return { x: right ? box.x + box.width : box.x, y: middle + offset };
  };
  let previous = port(from, forward, waypoints[0]);
  let path = `M${previous.x},${previous.y}`;
  for (const point of [...waypoints, port(to, !forward, waypoints.at(-1))]) {
    const middle = (previous.x + point.x) / 2;
    path += `C${middle},${previous.y} ${middle},${point.y} ${point.x},${point.y}`;
    previous = point;
  }
  return path;
}
