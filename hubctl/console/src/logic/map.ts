// The geometry of the cluster map.

import type { Link } from "../api";
import { groupBy, sortBy, total } from "./collections";
import { linkMarks, severity } from "./marks";

export interface Point {
  x: number;
  y: number;
}

/** Evenly spaced points on an ellipse around the origin. Two are side by side; more start at the top. */
export function ring(count: number, radius: Point): Point[] {
  if (count === 1) return [{ x: 0, y: 0 }];
  const start = count === 2 ? Math.PI : -Math.PI / 2 - (count === 4 ? Math.PI / 4 : 0);
  return Array.from({ length: count }, (_, index) => {
    const angle = start + (2 * Math.PI * index) / count;
    return { x: Math.round(radius.x * Math.cos(angle)), y: Math.round(radius.y * Math.sin(angle)) };
  });
}

/** Both directions between two clusters, drawn as one line. */
export interface Pair {
  id: string;
  ends: [string, string];
  links: Link[];
  /** The direction in the worse state. */
  worst: Link;
  bytesPerSecond: number;
}

export const pairId = (link: Pick<Link, "from" | "to">) => [link.from, link.to].sort().join(",");

/** From 0 to 3. A link that is down is worse than one with any loss, and an unknown link is worse than a healthy one. */
export function linkSeverity(link: Link): number {
  return link.state === "unknown" ? 1 : severity(linkMarks(link)) + Number(link.state === "down");
}

/** Unhealthy pairs come last, so that they are drawn on top. */
export function pairs(links: Link[]): Pair[] {
  const all = [...groupBy(links, pairId)].map(([id, both]): Pair => {
    const [first] = both;
    return {
      id,
      ends: first.from < first.to ? [first.from, first.to] : [first.to, first.from],
      links: both,
      worst: both.reduce((worst, link) => (linkSeverity(link) > linkSeverity(worst) ? link : worst)),
      bytesPerSecond: total(both, (link) => link.sentBytesPerSecond + link.receivedBytesPerSecond),
    };
  });
  return sortBy(all, (pair) => `${linkSeverity(pair.worst)} ${pair.id}`);
}
