/** `a, b and 3 more`. `total`: where `items` are only the first of all. */
export function listFirst(items: readonly string[], max: number, total = items.length, separator = ", "): string {
  const shown = items.slice(0, max);
  return shown.join(separator) + (total > shown.length ? ` and ${total - shown.length} more` : "");
}
