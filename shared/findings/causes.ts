/**
 * This is the table of causes. A new kind of trouble needs one row in one of its parts, and one
 * detector. It then appears in the status, on the page, in the search, in alerts and in metrics.
 */
import type { FindingView } from "../contract/api/finding.ts";
import type { ReaderNow } from "../texts/time-text.ts";
import { BEHIND_CAUSES } from "./behind-causes.ts";
import { type FleetRow, type Found, fleetRow, type SiteRow, siteRow } from "./cause.ts";
import { HUB_CAUSES } from "./hub-causes.ts";
import { REMARK_CAUSES } from "./remark-causes.ts";
import { ROLLOUT_CAUSES } from "./rollout-causes.ts";
import { SITE_CAUSES } from "./site-causes.ts";

const OF_SITES = { ...SITE_CAUSES, ...REMARK_CAUSES, ...BEHIND_CAUSES };
const OF_FLEET = { ...ROLLOUT_CAUSES, ...HUB_CAUSES };

type Table = typeof OF_SITES & typeof OF_FLEET;
export type Cause = keyof Table;

type FactsOf<Row> = Row extends SiteRow<infer Facts> | FleetRow<infer Facts> ? Facts : never;

/** A detector returns this type, so that it cannot leave out a fact that its texts need. */
export type Finding = {
  [Code in Cause]: Omit<FindingView, "cause" | "facts"> & { cause: Code } & (FactsOf<Table[Code]> extends undefined
      ? { facts?: never }
      : { facts: FactsOf<Table[Code]> });
}[Cause];

/** The rows are only given findings with their own cause, so the type of the facts is dropped. */
export const SITE_ROWS = new Map(Object.entries(OF_SITES)) as ReadonlyMap<string, SiteRow<unknown>>;
export const FLEET_ROWS = new Map(Object.entries(OF_FLEET)) as ReadonlyMap<string, FleetRow<unknown>>;

/** A newer hub may have a cause that this program does not know. */
function unknownOfSite(cause: string): SiteRow<unknown> {
  return siteRow<unknown>({
    severity: "warning",
    label: cause,
    what: () => `has the problem "${cause}"`,
    title: ({ sites, either }) => `${sites} ${either("has", "have")} the problem "${cause}"`,
  });
}

function unknownOfFleet(cause: string): FleetRow<unknown> {
  return fleetRow<unknown>({
    severity: "warning",
    label: cause,
    text: ({ words }) => ({
      title: `The hub reports the problem "${cause}"`,
      lines: words === undefined ? [] : [words],
      next: "Upgrade skerry to see what this means.",
    }),
  });
}

export function siteRowOf({ cause }: FindingView): SiteRow<unknown> {
  return SITE_ROWS.get(cause) ?? unknownOfSite(cause);
}

export function fleetRowOf({ cause }: FindingView): FleetRow<unknown> {
  return FLEET_ROWS.get(cause) ?? unknownOfFleet(cause);
}

export function rowOf(finding: FindingView): SiteRow<unknown> | FleetRow<unknown> {
  return finding.site === undefined ? fleetRowOf(finding) : siteRowOf(finding);
}

/** Says what a finding means for its site, in a text that can follow the site's name. */
export function detailOf(finding: FindingView, now: ReaderNow): string {
  const what = siteRowOf(finding).what(finding as Found<unknown>, now);
  return finding.words === undefined ? what : `${what}: ${finding.words}`;
}

/** Findings with the same cause and subject form a group. A site is not part of the key. */
export function groupKey({ cause, run, rollout, bundle, version, part }: FindingView): string {
  return [cause, run ?? rollout ?? bundle ?? part, version].filter((each) => each !== undefined).join(" ");
}
