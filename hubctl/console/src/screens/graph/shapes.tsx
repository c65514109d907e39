// The clusters and nodes of the service graph, and the labels of its arrows. A mark has a symbol and words as well as a color.

import { MARK_ICONS } from "../../components/figures";
import { PATHS } from "../../components/Icon";
import { useMembers } from "../../data/members";
import { hrefWith } from "../../data/useLocation";
import { ellipsis, reason } from "../../logic/format";
import type { Arrow, GraphNode, Served } from "../../logic/graph";
import { GLYPH, labelLines, labelSize, LINE_HEIGHT, lineWidth } from "../../logic/labels";
import { NODE } from "../../logic/layout";
import { load } from "../../logic/load";
import type { Point } from "../../logic/map";
import { describeMarks } from "../../logic/marks";
import { isIdle } from "../../logic/rates";
import type { Box } from "../../logic/routing";
import { notableStatus } from "../../logic/status";

const SYMBOLS = { ...MARK_ICONS, plaintext: "unlocked" } as const;

const nameOf = (node: GraphNode) => [node.title, node.cluster].filter(Boolean).join(" in ");

/** The frame around the nodes of a cluster. Its status is on the lower edge, where a long name cannot run into it. */
export function ClusterBox({ name, box }: { name: string; box: Box }) {
  const status = notableStatus(useMembers().get(name));
  const tag = { width: lineWidth({ text: status?.text ?? "" }) + 16, height: 18 };
  return (
    <g class={`cluster-box ${status?.tone ?? ""}`}>
      <rect {...box} rx="14" />
      <text x={box.x + 14} y={box.y + 22}>
        {ellipsis(name, 26)}
      </text>
      {status && (
        <g class="tag" transform={`translate(${box.x + 14} ${box.y + box.height - tag.height / 2})`}>
          <rect {...tag} rx="9" />
          <text x={tag.width / 2} y="13" text-anchor="middle">
            {status.text}
          </text>
        </g>
      )}
    </g>
  );
}

export function ArrowLabel({ arrow, at, classes }: { arrow: Arrow; at: Point; classes: string }) {
  const { from, to, marks, plaintext, claim, services, reasons } = arrow;
  const lines = labelLines(arrow);
  const { width, height } = labelSize(lines);
  const notes = [describeMarks(marks), plaintext && "No mTLS", claim].filter(Boolean);
  return (
    <g
      class={`arrow-label ${classes}`}
      transform={`translate(${at.x} ${at.y})`}
      role="img"
      aria-label={`${nameOf(from)} to ${nameOf(to)}`}
      aria-description={notes.join(". ")}
    >
      <title>{[...services, ...reasons.map(reason), ...notes].join(" · ")}</title>
      <rect x={-width / 2} y={-height / 2} width={width} height={height} rx="9" />
      {lines.map((line, index) => (
        <g key={index} transform={`translate(0 ${LINE_HEIGHT * (index + 1) - height / 2})`}>
          {line.symbol && <Glyph name={SYMBOLS[line.symbol]} x={-lineWidth(line) / 2} y={-10} size={GLYPH} />}
          <text x={line.symbol ? (GLYPH + 3) / 2 : 0} text-anchor="middle">
            {line.text}
          </text>
        </g>
      ))}
    </g>
  );
}

interface NodeProps {
  node: GraphNode;
  box: Box;
  emphasis: string;
  served: Served;
  onFocus: () => void;
}

export function Node({ node, box, emphasis, served: { rates, marks }, onFocus }: NodeProps) {
  const [mark] = marks;
  const served = isIdle(rates) ? "" : load(rates);
  // The reason takes a third line, so the other two move up.
  const [first, second] = mark ? [18.5, 34] : [24.5, 42];
  return (
    <a
      class={`node ${emphasis} ${mark?.tone ?? ""}`}
      href={hrefWith({ node: emphasis === "selected" ? "" : node.id })}
      aria-label={nameOf(node)}
      aria-description={describeMarks(marks)}
      onFocus={onFocus}
    >
      <title>{[nameOf(node), node.subtitle, describeMarks(marks)].filter(Boolean).join(" · ")}</title>
      <g transform={`translate(${box.x} ${box.y})`}>
        <rect class="shape" {...NODE} rx="9" />
        {mark ? (
          <Glyph name={MARK_ICONS[mark.tone]} x={8} y={6} size={15} />
        ) : (
          <circle class={`dot ${isIdle(rates) ? "idle" : "good"}`} cx="16" cy="20" r="4" />
        )}
        <text class="title" x="27" y={first}>
          {ellipsis(node.title, 16)}
        </text>
        <text x="27" y={second}>
          {ellipsis(node.subtitle, 17 - served.length)}
        </text>
        <text x={NODE.width - 11} y={second} text-anchor="end">
          {served}
        </text>
        {mark && (
          <text class="reason" x="27" y="49">
            {mark.text}
          </text>
        )}
      </g>
    </a>
  );
}

function Glyph({ name, x, y, size }: Point & { name: keyof typeof PATHS; size: number }) {
  return <path class={`glyph ${name}`} d={PATHS[name]} transform={`translate(${x} ${y}) scale(${size / 16})`} />;
}
