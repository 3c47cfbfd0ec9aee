/** Returns the most similar known word, unless it differs in more than half of its letters. */
export function closestMatch(word: string, known: readonly string[]): string | undefined {
  const scored = known.map((key) => ({ key, edits: editDistance(word.toLowerCase(), key.toLowerCase()) }));
  const [best] = scored.toSorted((a, b) => a.edits - b.edits);
  return best !== undefined && best.edits <= best.key.length / 2 ? best.key : undefined;
}

/** Computes the Levenshtein distance, but counts two swapped letters as one edit. */
export function editDistance(a: string, b: string): number {
  let [before, row]: number[][] = [[], Array.from({ length: b.length + 1 }, (_, index) => index)];
  for (const [i, letter] of [...a].entries()) {
    const next = [i + 1];
    for (const [j, other] of [...b].entries()) {
      const replaced = (row?.[j] ?? 0) + (letter === other ? 0 : 1);
      const isSwapped = i > 0 && j > 0 && letter === b[j - 1] && a[i - 1] === other;
      const swapped = isSwapped ? (before?.[j - 1] ?? 0) + 1 : replaced;
      next.push(Math.min(replaced, swapped, (row?.[j + 1] ?? 0) + 1, (next[j] ?? 0) + 1));
    }
    [before, row] = [row, next];
  }
  return row?.[b.length] ?? 0;
}
