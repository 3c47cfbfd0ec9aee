import type { BundleList } from "../../../../shared/contract/api/bundle.ts";
import type { CommitList, CommitView } from "../../../../shared/contract/api/commits.ts";
import type { SiteTable, SiteTableRow } from "../../../../shared/contract/api/pages.ts";
import type { Stage } from "../../../../shared/contract/api/status.ts";
import { STATE_LABELS } from "../../../../shared/findings/site-state.ts";
import { bundleHref, rolloutHref, siteHref, sitesHref } from "../../../../shared/findings/status/links.ts";
import { stageLabel } from "../../../../shared/findings/status/stage-text.ts";
import type { Label } from "../../../../shared/texts/labels.ts";
import { formatCount } from "../../../../shared/texts/labels.ts";
import { searchTerms } from "../../../../shared/texts/search-terms.ts";
import { useHub, useSettled } from "../state/hub-answer.ts";
import { fleetStatus } from "../state/hub-stream.ts";

export interface SearchResult {
  kind: "Rollout" | "Bundle" | "Commit" | "Site" | "Sites";
  name: string;
  /** This is the version of a rollout, or the id of a site or of a commit. */
  detail?: string | undefined;
  state?: Label;
  href: string;
}

const MAX_OF_A_KIND = 5;
const MIN_COMMIT_LETTERS = 3;
/** The results are open only for a moment, and must not move under the cursor. */
const ONCE = { follows: "never" } as const;

/**
 * Returns null until the hub has answered all questions, so that no result moves under the cursor.
 * A result whose name is exactly the text comes first, so that Enter opens it.
 */
export function useSearchResults(typed: string): { results: SearchResult[]; failure: string | undefined } | null {
  const text = useSettled(typed);
  const query = encodeURIComponent(text);
  const seeksCommits = text.length >= MIN_COMMIT_LETTERS;
  const sites = useHub<SiteTable>(text === "" ? null : `/api/ui/sites?sort=site&find=${query}`, ONCE);
  const bundles = useHub<BundleList>(text === "" ? null : "/api/v1/bundles", ONCE);
  const commits = useHub<CommitList>(seeksCommits ? `/api/v1/commits?search=${query}` : null, ONCE);
  const answers = [sites, bundles, ...(seeksCommits ? [commits] : [])];
  if (text !== typed || answers.some(({ data, refusal }) => (data ?? refusal) === null)) return null;

  const terms = searchTerms(text.toLowerCase());
  const isNamed = ({ name, detail = "" }: SearchResult): boolean =>
    terms.every((term) => `${name} ${detail}`.toLowerCase().includes(term));
  const isExact = ({ name, detail }: SearchResult): boolean => [name.toLowerCase(), detail].includes(terms.join(" "));
  const exactFirst = (results: SearchResult[]) => results.toSorted((a, b) => Number(isExact(b)) - Number(isExact(a)));
  const best = (results: SearchResult[] = []) => exactFirst(results).slice(0, MAX_OF_A_KIND);
  const { total = 0, rows = [] } = sites.data ?? {};
  const all: SearchResult = {
    kind: "Sites",
    name: `List the ${formatCount(total, "site")} that match`,
    href: sitesHref({ find: text }),
  };
  const results = exactFirst([
    ...best(fleetStatus.value?.bundles.flatMap(({ stages }) => stages.flat().map(rolloutResult)).filter(isNamed)),
    ...best(bundles.data?.bundles.map(bundleResult).filter(isNamed)),
    ...best(commits.data?.commits.map(commitResult)),
    ...(total > 1 ? [all] : []),
    ...best(rows.map(siteResult).filter((result) => total <= MAX_OF_A_KIND || isNamed(result))),
  ]);
  return { results, failure: answers.find(({ refusal }) => refusal !== null)?.refusal?.detail };
}

function rolloutResult(stage: Stage): SearchResult {
  return {
    kind: "Rollout",
    name: stage.rollout,
    detail: stage.version,
    state: stageLabel(stage),
    href: rolloutHref(stage.rollout),
  };
}

function bundleResult({ bundle }: { bundle: string }): SearchResult {
  return { kind: "Bundle", name: bundle, href: bundleHref(bundle) };
}

function commitResult({ id, subject }: CommitView): SearchResult {
  return { kind: "Commit", name: subject, detail: id.slice(0, 10), href: `/commits/${id}` };
}

function siteResult({ id, name, state }: SiteTableRow): SearchResult {
  return { kind: "Site", name, detail: name === id ? undefined : id, state: STATE_LABELS[state], href: siteHref(id) };
}
