/** A text in quotes is one term, even while its quote is open. So is a label selector. */
const TERM = /["“”„]([^"“”„]*)["“”„]?|((?:[^\s("“”„]+\s+(?:in|notin)\s*\([^()]*\)|[^\s"“”„])+)/g;

/** Splits what a person has typed into a search field. A result must match each of the terms. */
export function searchTerms(search: string): string[] {
  return Array.from(search.matchAll(TERM), ([, quoted, word]) => word ?? quoted?.trim() ?? "").filter(Boolean);
}
