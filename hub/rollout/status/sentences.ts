import type { SentenceView } from "../../../shared/contract/api/run-status.ts";
import { listFirst } from "../../../shared/list-first.ts";

/** A sentence has no full stop yet. One that does not apply is null, false or undefined. */
export type Sentence = string | SentenceView | null | false | undefined;

export const MAX_NAMES = 3;

/** Returns a sentence that names the first of these sites, or null if there are none. */
export function aboutSites(
  sites: readonly string[],
  describe: (names: string) => string,
  max: number = MAX_NAMES,
): SentenceView | null {
  if (sites.length === 0) return null;
  return { text: describe(listFirst(sites, max)), sites: sites.slice(0, max) };
}

/** Ends each sentence with a full stop, unless a reason that a person wrote already ends it. */
export function finishSentences(sentences: readonly Sentence[]): SentenceView[] {
  return sentences.flatMap((sentence) => {
    if (!sentence) return [];
    const { text, ...named } = typeof sentence === "string" ? { text: sentence } : sentence;
    return { text: /[.!?]$/.test(text) ? text : `${text}.`, ...named };
  });
}

export function joinSentences(sentences: readonly Sentence[]): string {
  return finishSentences(sentences)
    .map(({ text }) => text)
    .join(" ");
}
