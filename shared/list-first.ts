/**
 * Shortens a list to a text such as `a, b and 3 more`. Pass `total` if `items` holds only the start
 * of the list.
 */
export function listFirst(items: readonly string[], max: number, total = items.length, separator = ", "): string {
  const shown = items.slice(0, max);
  return shown.join(separator) + (total > shown.length ? ` and ${total - shown.length} more` : "");
}
