import type { Cluster, Edge, Rates } from "../../api";
import { hrefWith } from "../../data/useLocation";
import { groupBy } from "../../logic/collections";
import { byteRate, ellipsis, millis, percent, transport } from "../../logic/format";
import { load } from "../../logic/load";
import { type Pair, type Point, ring } from "../../logic/map";
import { health, linkMarks } from "../../logic/marks";
import { shareOf, sumEdges } from "../../logic/rates";
import { clusterStatus, LINK_TONES } from "../../logic/status";

/** Up to this many clusters are cards with labelled links. More are dots on a ring. */
const CARDS_MAX = 4;
const CARD = { width: 200, height: 116 };
/** The characters of a name that fit on a card, in the usual and in the small font. */
const NAME_FITS = { usual: 17, small: 24 };

interface Props {
  clusters: Cluster[];
  pairs: Pair[];
  edges: Edge[];
  /** The selection. */
  cluster?: string;
  link?: string;
}

export function ClusterMap({ clusters, pairs, edges, cluster, link }: Props) {
  const cards = clusters.length <= CARDS_MAX;
  const points = ring(clusters.length, mapRadius(clusters.length));
  const places = new Map(clusters.map(({ cluster }, index) => [cluster, points[index]]));
  const served = groupBy(edges, (edge) => edge.destination.cluster);
  const busiest = Math.max(1, ...pairs.map((pair) => pair.bytesPerSecond));
  const selected = (pair: Pair) => pair.id === link || pair.ends.includes(cluster ?? "");
  return (
    <svg class={`map ${cards ? "cards" : "dots"}`} viewBox={`-440 ${clusters.length === 3 ? -295 : -245} 880 490`}>
      {pairs.map((pair) => {
        const [from, to] = pair.ends.map((end) => places.get(end));
        const emphasis = selected(pair) ? "selected" : (cluster ?? link) ? "faded" : "";
        const weight = Math.sqrt(pair.bytesPerSecond / busiest);
        return from && to && <Line key={pair.id} {...{ pair, from, to, cards, emphasis, weight }} />;
      })}
      {clusters.map((member, index) => {
        const { x, y } = points[index] ?? { x: 0, y: 0 };
        const status = clusterStatus(member).text + (member.scope ? ", scoped" : "");
        return (
          <a
            key={member.cluster}
            class={`member ${member.cluster === cluster ? "selected" : ""} ${member.connected ? "" : "indirect"}`}
            href={hrefWith({ cluster: member.cluster === cluster ? "" : member.cluster, link: "" })}
            aria-label={`Cluster ${member.cluster}, ${status}`}
          >
            <title>{`${member.cluster}: ${status}`}</title>
            <g transform={`translate(${x} ${y})`}>
              {cards ? (
                <ClusterCard cluster={member} rates={sumEdges(served.get(member.cluster) ?? [])} />
              ) : (
                <Dot cluster={member} at={{ x, y }} />
              )}
            </g>
          </a>
        );
      })}
    </svg>
  );
}

function mapRadius(clusters: number): Point {
  if (clusters > CARDS_MAX) return { x: 290, y: 200 };
  return clusters === 4 ? { x: 380, y: 215 } : { x: clusters === 3 ? 310 : 260, y: 195 };
}

interface LineProps {
  pair: Pair;
  from: Point;
  to: Point;
  cards: boolean;
  emphasis: string;
  /** Between 0 and 1, by throughput. */
  weight: number;
}

function Line({ pair, from, to, cards, emphasis, weight }: LineProps) {
  const { worst } = pair;
  const [mark] = linkMarks(worst);
  // Between dots, lines bend toward the center so that lines between neighbors stay visible.
  const path = `M${from.x},${from.y}${cards ? "L" : `Q${(from.x + to.x) / 5},${(from.y + to.y) / 5} `}${to.x},${to.y}`;
  // Two diagonals cross in the center, so their labels move toward the upper end.
  const diagonal = from.x === -to.x && from.y === -to.y && from.y !== 0;
  const along = diagonal ? (from.y < 0 ? 0.33 : 0.67) : 0.5;
  const isMeasured = worst.state === "up" || worst.state === "degraded";
  const summary = isMeasured ? `${transport(worst)} · ${millis(worst.rttMs)}` : worst.state;
  const label = `Link between ${pair.ends.join(" and ")}, ${mark?.text ?? worst.state}`;
  return (
    // With many links, the keyboard reaches them through the table instead.
    <a
      class={`link ${mark?.tone ?? LINK_TONES[worst.state]} ${emphasis}`}
      href={hrefWith({ link: pair.id, cluster: "" })}
      aria-label={label}
      tabindex={cards ? 0 : -1}
    >
      <title>{label}</title>
      <path class="halo" d={path} />
      <path class="stroke" d={path} stroke-width={cards ? 1.5 + 2 * weight : 0.6 + 2 * weight} />
      {cards && (
        <g transform={`translate(${from.x + (to.x - from.x) * along} ${from.y + (to.y - from.y) * along})`}>
          <rect x="-68" y="-23" width="136" height="46" rx="23" />
          <text class="title" y="-3" text-anchor="middle">
            {summary}
          </text>
          <text y="13" text-anchor="middle">
            {mark && worst.state !== "down" ? mark.text : byteRate(pair.bytesPerSecond)}
          </text>
        </g>
      )}
    </a>
  );
}

function ClusterCard({ cluster, rates }: { cluster: Cluster; rates: Rates }) {
  const { text, tone } = clusterStatus(cluster);
  return (
    <g transform={`translate(${-CARD.width / 2} ${-CARD.height / 2})`}>
      <rect class="shape" {...CARD} rx="12" />
      <text class={`title ${cluster.cluster.length > NAME_FITS.usual ? "long" : ""}`} x="16" y="29">
        {ellipsis(cluster.cluster, NAME_FITS.small)}
      </text>
      <circle class={`dot ${tone}`} cx="20.5" cy="44.5" r="4.5" />
      <text class="state" x="31" y="49">
        {ellipsis(text, 27)}
      </text>
      {cluster.scope && (
        <g class="tag" transform={`translate(${CARD.width - 46} 0)`}>
          <rect x="-31" y="-9" width="62" height="18" rx="9" />
          <text y="4" text-anchor="middle">
            scoped
          </text>
        </g>
      )}
      <path class="rule" d={`M1,60H${CARD.width - 1}`} />
      <text class="value" x="16" y="86">
        {load(rates)}
      </text>
      <text x="16" y="103">
        served
      </text>
      <text class={`value ${health(rates)}`} x="112" y="86">
        {percent(shareOf(rates, "succeeded"))}
      </text>
      <text x="112" y="103">
        success
      </text>
    </g>
  );
}

/** The name is on the side that faces away from the ring. */
function Dot({ cluster, at }: { cluster: Cluster; at: Point }) {
  const { text, tone } = clusterStatus(cluster);
  const note = [text !== "live" && text, cluster.scope && "scoped"].filter(Boolean).join(", ");
  const side = Math.abs(at.x) < 30 ? 0 : Math.sign(at.x);
  const anchor = side === 0 ? "middle" : side > 0 ? "start" : "end";
  const y = side === 0 ? Math.sign(at.y) * 24 : Math.abs(at.y) > 180 ? Math.sign(at.y) * 8 : 0;
  return (
    <>
      <circle class="shape" r="11" />
      <circle class={`dot ${tone}`} r="5" />
      <text class="title" x={side * 18} y={y + 4} text-anchor={anchor}>
        {ellipsis(cluster.cluster, 18)}
      </text>
      {note && (
        <text x={side * 18} y={y + (y < 0 ? -10 : 18)} text-anchor={anchor}>
          {note}
        </text>
      )}
    </>
  );
}
