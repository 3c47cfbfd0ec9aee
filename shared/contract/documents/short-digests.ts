/** Cuts each digest and commit id in a text for people to 12 characters, as Docker shows them. */
export function shortenDigestsIn(text: string): string {
  return text.replaceAll(/\b([0-9a-f]{12})[0-9a-f]{20,}\b/g, "$1");
}
