/** The hub's sentences have the ids of sites, because people copy them into commands. */

import { formatCount } from "./labels.ts";

/** Maps the ids of sites to their display names. */
export type Names = ReadonlyMap<string, string>;

/** Returns the names of the sites whose ids occur in the text. */
export function namesIn(text: string, nameOf: (id: string) => string | undefined): Record<string, string> {
  const words = [...new Set(text.match(/[a-z0-9-]+/g))];
  return Object.fromEntries(words.map((id) => [id, nameOf(id)]).filter(([, name]) => name));
}

/**
 * An id such as `canary` or `12` stays, because it may be an ordinary word of the sentence. So does
 * an id in a command, which is between backticks.
 */
export function withSiteNames(text: string, names: Pick<Names, "get">): string {
  return text.replace(/`[^`]*`|(?<![^\s(])(?<!\b(?:node|wave|rollout|run) )[a-z0-9-]+(?=[,.:;)]*(?:\s|$))/g, (word) =>
    /^(?:[a-z]+|\d+)$/.test(word) ? word : (names.get(word) ?? word),
  );
}

/** Turns `s-1, s-2, s-3 and 9 more: it has failed` into `12 sites: it has failed`. */
export function withSitesCounted(line: string, names: Names): string {
  return line.replace(
    /^([a-z0-9-]+(?:, [a-z0-9-]+){2,})(?: and ([\d,]+) more)?(?=: )/,
    (all, list: string, more = "0") => {
      const ids = list.split(", ");
      return ids.every((id) => names.has(id))
        ? formatCount(ids.length + Number(more.replaceAll(",", "")), "site")
        : all;
    },
  );
}
