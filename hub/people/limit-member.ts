import { matchesPattern } from "../../shared/contract/documents/schema-types.ts";
import { coversLabels, type Grant } from "../../shared/grants/grant.ts";
import type { FleetMember } from "../fleet/site.ts";

/**
 * Returns the site as a person with these grants may see it, or null if they may not see it at all.
 */
export function limitMember(member: FleetMember, grants: readonly Grant[]): FleetMember | null {
  const here = grants.filter((grant) => coversLabels(grant, member.labels));
  if (here.length === 0) return null;
  if (here.some(({ bundles }) => bundles === undefined)) return member;
  const patterns = here.flatMap(({ bundles = [] }) => bundles);
  const isVisible = (bundle: string) => patterns.some((pattern) => matchesPattern(pattern, bundle));
  const only = <T>(byBundle: Readonly<Record<string, T>>): Record<string, T> =>
    Object.fromEntries(Object.entries(byBundle).filter(([bundle]) => isVisible(bundle)));
  const { site, sets, prepares } = member;
  const { report, refusals, known } = site;
  return {
    ...member,
    bundles: member.bundles.filter((allowed) => patterns.some((pattern) => haveCommonName(allowed, pattern))),
    floors: only(member.floors),
    assigned: only(member.assigned),
    ...(sets && { sets: only(sets) }),
    ...(prepares && { prepares: only(prepares) }),
    site: {
      ...site,
      report: report && { ...report, body: limitReport(report.body, isVisible) },
      ...(known && { known: known.filter(({ bundle }) => bundle === undefined || isVisible(bundle)) }),
      ...(refusals && { refusals: refusals.filter(({ bundle }) => isVisible(bundle)) }),
    },
  };
}

type Report = NonNullable<FleetMember["site"]["report"]>["body"];

/**
 * Filters every list that has entries for bundles, so that a list added to reports later is
 * filtered too.
 */
function limitReport(body: Report, isVisible: (bundle: string) => boolean): Report {
  const isKept = (entry: number | { bundle?: string | undefined }) =>
    typeof entry === "number" || entry.bundle === undefined || isVisible(entry.bundle);
  const withOwnEntries = <Part extends object>(part: Part): Part => {
    const lists = Object.entries(part).flatMap(([key, value]) =>
      Array.isArray(value) ? [[key, value.filter(isKept)]] : [],
    );
    return { ...part, ...Object.fromEntries(lists) };
  };
  const own = withOwnEntries(body);
  const items = own.items.map((item) => (item.losses === undefined ? item : withOwnEntries(item)));
  return { ...own, items, ...(body.owner && { owner: withOwnEntries(body.owner) }) };
}

/** Whether a bundle can match both patterns. */
function haveCommonName(a: string, b: string): boolean {
  if (!a.endsWith("*")) return matchesPattern(b, a);
  if (!b.endsWith("*")) return matchesPattern(a, b);
  const [first, second] = [a.slice(0, -1), b.slice(0, -1)];
  return first.startsWith(second) || second.startsWith(first);
}
