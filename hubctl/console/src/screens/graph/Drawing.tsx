import { useMemo } from "preact/hooks";
import { Icon, IconButton } from "../../components/Icon";
import { sortBy } from "../../logic/collections";
import { type Arrow, nodesOf, type Served } from "../../logic/graph";
import { labelRoom, placeLabels } from "../../logic/labels";
import { layOut } from "../../logic/layout";
import { severity } from "../../logic/marks";
import { isIdle, NO_TRAFFIC } from "../../logic/rates";
import { ArrowLabel, ClusterBox, Node } from "./shapes";
import { useViewport } from "./useViewport";

const COLORS = ["idle", "accent", "warn", "bad"] as const;

interface Props {
  arrows: Arrow[];
  /** What each node serves, by id. This includes traffic that has no arrow. */
  served: Map<string, Served>;
  selected?: string;
  note: string;
}

export function Drawing({ arrows, served, selected, note }: Props) {
  const topology = arrows.map((arrow) => arrow.id).join("\n");
  // eslint-disable-next-line react-hooks/exhaustive-deps -- The layout depends only on the ids, not on the rates.
  const layout = useMemo(() => layOut(arrows), [topology]);
  const rooms = new Map(arrows.map((arrow) => [arrow.id, labelRoom(arrow)]));
  const sizes = JSON.stringify([...rooms.values()]);
  // eslint-disable-next-line react-hooks/exhaustive-deps -- `sizes` stands for `rooms`, which is new at each refresh.
  const labels = useMemo(() => placeLabels(layout.arrows, rooms, layout.obstacles), [layout, sizes]);
  const viewport = useViewport(layout.bounds);
  const touches = ({ from, to }: Arrow) => selected === undefined || from.id === selected || to.id === selected;
  const near = new Set(nodesOf(arrows.filter(touches)).map((node) => node.id));
  const busiest = Math.max(1, ...arrows.map((arrow) => arrow.rates.requestsPerSecond));
  // Marked arrows come last, so that they are drawn on top.
  const routed = sortBy(arrows, (arrow) => severity(arrow.marks)).flatMap((arrow) => {
    const [path, label] = [layout.arrows.get(arrow.id)?.path, labels.get(arrow.id)];
    return path && label ? [{ arrow, path, label, classes: `${color(arrow)} ${touches(arrow) ? "" : "faded"}` }] : [];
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
            <ClusterBox key={name} name={name} box={box} />
          ))}
          {routed.map(({ arrow, path, classes }) => (
            <path
              key={arrow.id}
              class={`arrow ${classes} ${isIdle(arrow.rates) ? "stopped" : ""}`}
              d={path}
              stroke-width={
                arrow.marks.length > 0 ? 2.5 : 1.2 + 1.3 * Math.sqrt(arrow.rates.requestsPerSecond / busiest)
              }
              marker-end={`url(#head-${color(arrow)})`}
            />
          ))}
          {routed.map(({ arrow, label, classes }) => (
            <ArrowLabel key={arrow.id} arrow={arrow} at={label} classes={classes} />
          ))}
          {nodesOf(arrows).map((node) => {
            const box = layout.nodes.get(node.id);
            const emphasis = node.id === selected ? "selected" : near.has(node.id) ? "" : "faded";
            return (
              box && (
                <Node
                  key={node.id}
                  {...{ node, box, emphasis }}
                  served={served.get(node.id) ?? { rates: NO_TRAFFIC, marks: [] }}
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
          <span class="symbol warn">
            <Icon name="warning" /> Warning
          </span>
          <span class="symbol bad">
            <Icon name="failing" /> Failing
          </span>
          <span class="symbol">
            <Icon name="unlocked" /> No mTLS
          </span>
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
  return arrow.marks[0]?.tone ?? (arrow.remote && !isIdle(arrow.rates) ? "accent" : "idle");
}
