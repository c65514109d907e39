export function groupBy<T>(items: readonly T[], key: (item: T) => string): Map<string, [T, ...T[]]> {
  const groups = new Map<string, [T, ...T[]]>();
  for (const item of items) {
    const name = key(item);
    const group = groups.get(name);
    if (group) group.push(item);
    else groups.set(name, [item]);
  }
  return groups;
}

const collator = new Intl.Collator("en", { numeric: true });

/** Orders `pod-2` before `pod-10`. */
export const compareNames = (a: string, b: string) => collator.compare(a, b);

/** The distinct non-empty names, in order. */
export function distinct(names: readonly string[]): string[] {
  return [...new Set(names)].filter(Boolean).sort(compareNames);
}

export function total<T>(items: readonly T[], value: (item: T) => number): number {
  return items.reduce((sum, item) => sum + value(item), 0);
}

/** Whether each word of the search occurs in one of the texts, ignoring case. */
export function matches(search: string, ...texts: string[]): boolean {
  const text = texts.join(" ").toLowerCase();
  const words = search.toLowerCase().split(/\s+/);
  return words.every((word) => text.includes(word));
}

export type SortKey = string | number | null;

/** Sorts a copy. Items without a value come last in both directions. */
export function sortBy<T>(
  items: readonly T[],
  key: (item: T) => SortKey,
  order: "ascending" | "descending" = "ascending",
) {
  const sign = order === "ascending" ? 1 : -1;
  return items.toSorted((left, right) => {
    const [a, b] = [key(left), key(right)];
    if (a === null || b === null) return Number(a === null) - Number(b === null);
    return sign * (typeof a === "number" && typeof b === "number" ? a - b : compareNames(String(a), String(b)));
  });
}
