import { useMemo } from "preact/hooks";
import type { Rates } from "../../api";
import { load } from "../../components/basics";
import { IconButton } from "../../components/Icon";
import { hrefWith } from "../../data/useLocation";
import { ellipsis, percent, reason } from "../../logic/format";
import { type Arrow, type GraphNode, nodesOf } from "../../logic/graph";
import { layOut, NODE } from "../../logic/layout";
import { health, isIdle, sumRates } from "../../logic/rates";
import type { Box } from "../../logic/routing";
import { useViewport } from "./useViewport";

const COLORS = ["idle", "accent", "warn", "bad"] as const;

interface Props {
  arrows: Arrow[];
  /** What each node serves, by id. This includes traffic that has no arrow. */
  served: Map<string, Rates>;
  selected?: string;
  note: string;
}

export function Drawing({ arrows, served, selected, note }: Props) {
  const topology = arrows.map((arrow) => arrow.id).join("\n");
  // eslint-disable-next-line react-hooks/exhaustive-deps -- The layout depends only on the ids, not on the rates.
  const layout = useMemo(() => layOut(arrows), [topology]);
  const viewport = useViewport(layout.bounds);
  const touches = ({ from, to }: Arrow) => selected === undefined || from.id === selected || to.id === selected;
  const near = new Set(nodesOf(arrows.filter(touches)).map((node) => node.id));
  const busiest = Math.max(1, ...arrows.map((arrow) => arrow.rates.requestsPerSecond));
  const routed = arrows.flatMap((arrow) => {
    const route = layout.arrows.get(arrow.id);
    return route ? [{ arrow, ...route, classes: `${color(arrow)} ${touches(arrow) ? "" : "faded"}` }] : [];
  });
  return (
    <div class="card canvas" ref={viewport.ref}>
      <svg
        class="drawing"
        role="group"
        aria-label="Service graph. Arrow keys move it; plus and minus zoom."
        tabindex={0}
        {...viewport.handlers}
      >
        <defs>
          {COLORS.map((name) => (
            <marker
              key={name}
              id={`head-${name}`}
              class={name}
              markerUnits="userSpaceOnUse"
              markerWidth="9"
              markerHeight="9"
              refX="8"
              refY="4.5"
              orient="auto"
            >
              <path d="M0,0.5 9,4.5 0,8.5z" />
            </marker>
          ))}
        </defs>
        <g transform={viewport.transform}>
          {[...layout.clusters].map(([name, box]) => (
            <g key={name} class="cluster-box">
              <rect {...box} rx="14" />
              <text x={box.x + 14} y={box.y + 22}>
                {ellipsis(name, 26)}
              </text>
            </g>
          ))}
          {routed.map(({ arrow, path, classes }) => (
            <path
              key={arrow.id}
              class={`arrow ${classes} ${isIdle(arrow.rates) ? "stopped" : ""}`}
              d={path}
              stroke-width={1.2 + 1.3 * Math.sqrt(arrow.rates.requestsPerSecond / busiest)}
              marker-end={`url(#head-${color(arrow)})`}
            />
          ))}
          {routed.map(({ arrow, label, classes }) => (
            <g key={arrow.id} class={`arrow-label ${classes}`} transform={`translate(${label.x} ${label.y})`}>
              <Label arrow={arrow} />
            </g>
          ))}
          {nodesOf(arrows).map((node) => {
            const box = layout.nodes.get(node.id);
            const emphasis = node.id === selected ? "selected" : near.has(node.id) ? "" : "faded";
            return (
              box && (
                <Node
                  key={node.id}
                  {...{ node, box, emphasis }}
                  rates={served.get(node.id) ?? sumRates([])}
                  onFocus={() => viewport.reveal(box)}
                />
              )
            );
          })}
        </g>
      </svg>
      <div class="canvas-note">
        {note && <p>{note}</p>}
        <div class="legend">
          <span class="key idle">Within a cluster</span>
          <span class="key accent">Between clusters</span>
          <span class="key warn">Some errors or denials</span>
          <span class="key bad">Failing</span>
        </div>
      </div>
      <div class="zoom">
        <IconButton icon="plus" label="Zoom in" onClick={() => viewport.zoom(1.3)} />
        <IconButton icon="minus" label="Zoom out" onClick={() => viewport.zoom(1 / 1.3)} />
        <IconButton icon="fit" label="Fit to screen" onClick={viewport.fit} />
      </div>
    </div>
  );
}

function color(arrow: Arrow): (typeof COLORS)[number] {
  const tone = health(arrow.rates);
  return tone !== "good" ? tone : arrow.remote ? "accent" : "idle";
}

/** The rate. Trouble is also spelled out, for readers who cannot tell the colors apart. */
function Label({ arrow: { rates, services, reasons } }: { arrow: Arrow }) {
  const share = (part: number) => percent(Math.min(1, part / (rates.requests || rates.connections || 1)));
  const trouble = rates.denied >= rates.failures ? `${share(rates.denied)} denied` : `${share(rates.failures)} failed`;
  const lines = isIdle(rates) ? ["idle"] : health(rates) === "good" ? [load(rates)] : [load(rates), trouble];
  const [width, height] = [12 + 6 * Math.max(...lines.map((line) => line.length)), 6 + 12 * lines.length];
  return (
    <>
      <title>{[...services, ...reasons.map(reason)].join("\n")}</title>
      <rect x={-width / 2} y={-height / 2} width={width} height={height} rx="9" />
      {lines.map((line, index) => (
        <text key={index} y={13 - height / 2 + 12 * index} text-anchor="middle">
          {line}
        </text>
      ))}
    </>
  );
}

interface NodeProps {
  node: GraphNode;
  box: Box;
  emphasis: string;
  rates: Rates;
  onFocus: () => void;
}

function Node({ node, box, emphasis, rates, onFocus }: NodeProps) {
  const served = isIdle(rates) ? "" : load(rates);
  const name = [node.title, node.cluster].filter(Boolean).join(" in ");
  return (
    <a
      class={`node ${emphasis}`}
      href={hrefWith({ node: emphasis === "selected" ? "" : node.id })}
      aria-label={name}
      onFocus={onFocus}
    >
      <title>{`${name}\n${node.subtitle}`}</title>
      <g transform={`translate(${box.x} ${box.y})`}>
        <rect class="shape" {...NODE} rx="9" />
        <circle class={`dot ${health(rates)}`} cx="16" cy="18" r="4" />
        <text class="title" x="27" y="22.5">
          {ellipsis(node.title, 16)}
        </text>
        <text x="27" y="40">
          {ellipsis(node.subtitle, 18 - served.length)}
        </text>
        <text x={NODE.width - 11} y="40" text-anchor="end">
          {served}
        </text>
      </g>
    </a>
  );
}
