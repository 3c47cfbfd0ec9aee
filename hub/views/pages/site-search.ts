import type { FindingView } from "../../../shared/contract/api/finding.ts";
import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import { parseSelector } from "../../../shared/contract/documents/parse-selector.ts";
import { type LabelSelector, shortenDigest } from "../../../shared/contract/documents/schema-types.ts";
import { detailOf, siteRowOf } from "../../../shared/findings/causes.ts";
import { matchesFilter, STATE_WORDS } from "../../../shared/findings/site-filter.ts";
import { STATE_LABELS } from "../../../shared/findings/site-state.ts";
import { silenceWords } from "../../../shared/findings/status/silence.ts";
import { versionsWithImage } from "../../../shared/image-search.ts";
import { NODE_TRAITS } from "../../../shared/texts/facts-text.ts";
import { sitesWithCommit } from "../bundles/find-commits.ts";
import { runningImages } from "../sites/running-images.ts";
import type { FleetMoment, FoundSite } from "./fleet-moment.ts";
import { containsWords, searchWords } from "./search-words.ts";
import { whyText } from "./site-why.ts";

const NOT_HEALTHY = "not healthy";
const STATE_PHRASES = [...Object.values(STATE_LABELS).map(({ text }) => text), NOT_HEALTHY];

/**
 * Returns the sites that match all words of the text, for the page and for `skerry site ls`. A word
 * is a state, a label selector, `bundle@version` or `commit:ID[/ROLLOUT]`. Any other word matches
 * part of the site's row in the list, or of its address, causes, images or `fact=value`.
 */
export function searchSites(moment: FleetMoment, search: string): readonly FoundSite[] {
  const { sites } = moment;
  const { name, words } = searchWords(
    search,
    sites.map((site) => site.name),
    STATE_PHRASES,
  );
  const tests = words.map((word) => testOf(word, moment));
  return sites.filter(
    (site) => (name === null || containsWords(site.name.toLowerCase(), name)) && tests.every((test) => test(site)),
  );
}

function testOf(typed: string, moment: FleetMoment): (site: FoundSite) => boolean {
  const { sites, snapshot } = moment;
  const word = typed.toLowerCase();
  const state = word === NOT_HEALTHY ? "unhealthy" : word.replaceAll(" ", "-");
  if (STATE_WORDS.includes(state)) {
    // A row in another state can show the word too, as in "keeps crashing". But a row that shows
    // the word "healthy" mostly says the opposite.
    const shown = new RegExp(`\\b${RegExp.escape(word)}\\b`, "i");
    return (site) =>
      matchesFilter(site, { states: [state] }, snapshot.now) ||
      (state !== "healthy" && shown.test(whyText(site, moment)));
  }
  // As a part of a word, it would also find the sites whose state is unknown.
  if (word === "known") return ({ findings }) => findings.some(({ known }) => known !== undefined);
  const selector = selectorOf(typed, sites);
  if (selector !== null) return ({ labels }) => matchesLabels(selector, labels);
  const [, commit, rollout] = /^commit:([0-9a-f]{4,64})(?:\/(.+))?$/.exec(word) ?? [];
  if (commit !== undefined) {
    const reached = sitesWithCommit(commit, rollout, snapshot);
    return ({ id }) => reached.has(id);
  }
  // A link such as `pos@1.4.0` must list exactly the sites of its count, without 1.4.0-rc1.
  const [bundle = "", version = ""] = word.split("@");
  if (snapshot.bundles.get(bundle)?.has(typed.slice(-version.length)) === true)
    return (site) => site.state !== "retired" && textOf(site, moment).includes(`\n${word}\n`);
  const withImage = versionsWithImage(word, runningImages(snapshot));
  return (site) =>
    containsWords(textOf(site, moment), word) || site.bundles.some(({ digest }) => withImage.has(digest));
}

/** Returns null unless the word is a selector about labels that sites have. */
function selectorOf(word: string, sites: readonly FoundSite[]): LabelSelector | null {
  const [, key] = /^!([^\s=!,]+)/.exec(word) ?? /^([^\s=!,]+)(?:!?=|\s+(?:in|notin)\b|,)/.exec(word) ?? [];
  if (key === undefined || !sites.some(({ labels }) => Object.hasOwn(labels, key))) return null;
  try {
    return parseSelector(word);
  } catch {
    // A person is still typing it.
    return null;
  }
}

function textOf(site: FoundSite, moment: FleetMoment): string {
  const { id, name, state, labels, member, bundles } = site;
  const { context } = moment;
  const findings: readonly FindingView[] = site.findings;
  const lines = [
    id,
    name,
    member.description?.address,
    STATE_LABELS[state].text,
    whyText(site, moment),
    ...findings.flatMap((finding) => [finding.cause, siteRowOf(finding).label, detailOf(finding, null)]),
    ...findings.flatMap(silenceWords),
    context.connections.get(id) === null ? "without proof" : undefined,
    ...Object.entries(labels).map(([key, value]) => `${key}=${value}`),
    ...bundles.map(({ bundle, digest }) => `${bundle}@${context.versions.get(digest) ?? digest.slice(0, 8)}`),
    ...Object.values(member.assigned).map(({ digest }) => context.versions.get(shortenDigest(digest))),
    ...(member.site.report?.body.facts?.nodes ?? []).flatMap((node) => [
      `node=${node.name}`,
      ...NODE_TRAITS.map((trait) => `${trait}=${node[trait]}`),
    ]),
  ];
  return `\n${lines.join("\n")}\n`.toLowerCase();
}
