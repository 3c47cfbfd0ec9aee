/** The hub's sentences have the ids of sites, because people copy them into commands. */

import { formatCount } from "../../../shared/texts/labels.ts";

type Names = ReadonlyMap<string, string>;

/** An id such as `canary` or `12` stays, because it may be an ordinary word of the sentence. */
export function withSiteNames(text: string, names: Names): string {
  return text.replace(/(?<![^\s(])(?<!\b(?:node|wave|rollout|run) )[a-z0-9-]+(?=[,.:;)]*(?:\s|$))/g, (word) =>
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
