/** The lists of sites, events and audit entries understand a search in the same way. */

import { searchTerms } from "../../../shared/texts/search-terms.ts";

export interface SearchWords {
  /** This is the part of the search that names sites, such as `kiel 2`, or null. */
  name: string | null;
  /** These are the other words. A text in quotes, a label selector and a phrase are one word. */
  words: string[];
}

/**
 * Every site has a version with a 2 in it, so "Kiel 2" must be taken as one name. `phrases` are
 * other terms of several words, such as `rolled back`.
 */
export function searchWords(search: string, names: readonly string[], phrases: readonly string[]): SearchWords {
  let words = searchTerms(search);
  const lowerNames = names.map((name) => name.toLowerCase());
  const named = findPhrase(words, (phrase) => lowerNames.some((name) => containsWords(name, phrase)));
  if (named !== null) words = words.toSpliced(named.start, named.length);
  const known = findPhrase(words, (phrase) => phrases.includes(phrase));
  if (known !== null) words = words.toSpliced(known.start, known.length, known.phrase);
  return { name: named?.phrase ?? null, words };
}

/** Returns a test of whether the text of a row has all that is searched, or null for no search. */
export function rowFilter(
  search: string,
  names: readonly string[],
  phrases: readonly string[] = [],
): ((text: string) => boolean) | null {
  const { name, words } = searchWords(search, names, phrases);
  const wanted = [name ?? [], words].flat().map((word) => word.toLowerCase());
  if (wanted.length === 0) return null;
  return (text) => {
    const lower = text.toLowerCase();
    return wanted.every((word) => containsWords(lower, word));
  };
}

const MAX_PHRASE_WORDS = 8;

/** Finds the longest row of at least two words that passes the test. */
function findPhrase(words: readonly string[], test: (phrase: string) => boolean) {
  for (let length = Math.min(words.length, MAX_PHRASE_WORDS); length > 1; length -= 1) {
    for (let start = 0; start + length <= words.length; start += 1) {
      const phrase = words
        .slice(start, start + length)
        .join(" ")
        .toLowerCase();
      if (test(phrase)) return { start, length, phrase };
    }
  }
  return null;
}

/** A number must match as a whole, so that `Kiel 2` is not Kiel 23, and 1.20.0 is not 11.20.0. */
export function containsWords(text: string, words: string): boolean {
  const isNumbered = words.includes(" ") || /\d\.\d/.test(words);
  if (!isNumbered) return text.includes(words);
  const [start, end] = [/^\d/.test(words) ? "(?<![\\d.])" : "", /\d$/.test(words) ? "(?!\\d)" : ""];
  return text.includes(words) && new RegExp(`${start}${RegExp.escape(words)}${end}`).test(text);
}
