import type { KnownRequest } from "../../../shared/contract/api/known.ts";
import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import { parseSelector } from "../../../shared/contract/documents/parse-selector.ts";
import { durationMs } from "../../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../../shared/errors.ts";
import { needsPerson } from "../../../shared/findings/cause.ts";
import { SITE_ROWS } from "../../../shared/findings/causes.ts";
import { matchesFilter } from "../../../shared/findings/site-filter.ts";
import { shownSeverity } from "../../../shared/findings/site-state.ts";
import { ownFindings } from "../../../shared/findings/status/entries.ts";
import { ownValue } from "../../../shared/own-value.ts";
import type { FleetMember } from "../../fleet/site.ts";
import type { KnownCommand } from "../../people/commands.ts";
import type { Snapshot } from "../snapshot.ts";
import { type FleetContext, fleetContext } from "./detector.ts";
import { causeKey } from "./faults.ts";
import { activeMarks } from "./known-trouble.ts";
import { siteFindings } from "./site-findings.ts";
import { causeOfKey, isFault } from "./trouble-ages.ts";
import { subjectsOf } from "./trouble-subjects.ts";

type Cause = Pick<KnownCommand["marks"][number], "cause" | "bundle" | "subjects">;

/**
 * Returns the marks that a request sets or removes. Each mark names one cause at one site, so that
 * no request can hide trouble that nobody has seen yet. Throws `usage` or `not-found`.
 */
export function selectMarks(request: KnownRequest, snapshot: Snapshot): KnownCommand["marks"] {
  const { sites, selector, cause, bundle, offlineFor, until } = request;
  if ((sites ?? selector ?? cause ?? offlineFor) === undefined)
    throw new AppError("usage", "the request does not say which trouble is known", {
      fix: "name sites, labels or a cause",
    });
  if (cause !== undefined && !SITE_ROWS.has(cause))
    throw new AppError("usage", `${cause} is not a cause at a site`, {
      fix: "use a code such as offline or unhealthy",
    });
  const members = new Map(snapshot.members.map((member) => [member.id, member]));
  const [labels, context] = [parseSelector(selector ?? ""), fleetContext(snapshot)];
  const filter = offlineFor && { offlineFor: durationMs(offlineFor) / 1000 };
  const marks = [...new Set(sites ?? members.keys())].toSorted().flatMap((site) => {
    const member = members.get(site);
    if (member === undefined) throw new AppError("not-found", `there is no site ${site}`);
    if (!matchesLabels(labels, member.labels)) return [];
    if (filter && !matchesFilter(siteFindings(member, context), filter, snapshot.now)) return [];
    const all = until === null ? activeMarks(member.site, snapshot.now) : troubleAt(member, request, context);
    const wanted = all.filter(
      (each) => (cause ?? each.cause) === each.cause && (bundle ?? each.bundle) === each.bundle,
    );
    return Array.from(Map.groupBy(wanted, causeKey), ([key, same]) => {
      const subjects = same.flatMap((each) => each.subjects ?? []);
      return { site, ...causeOfKey(key), subjects };
    });
  });
  if (marks.length > 0) return marks;
  throw new AppError(
    "not-found",
    until === null ? "no such trouble is marked as known" : "no selected site has such trouble",
    {
      fix: "see the trouble of a site with `skerry site show SITE`",
    },
  );
}

/** Trouble may come and go, so a site that is named need not have it at this moment. */
function troubleAt(member: FleetMember, { sites, cause }: KnownRequest, context: FleetContext): Cause[] {
  const found = siteFindings(member, context);
  const findings =
    cause === undefined
      ? ownFindings(found).filter((each) => each.cause === "offline" || needsPerson({ severity: shownSeverity(each) }))
      : found.findings;
  const present = findings.map((finding) => ({ ...finding, subjects: subjectsOf(finding, member.site) }));
  if (sites === undefined) return present;
  // The noted causes are those of all bundles, and the person may see only some of them.
  const recent = Object.keys(ownValue(context.trouble?.causes, member.id) ?? {})
    .map((key) => ({ ...causeOfKey(key), subjects: ownValue(context.trouble?.subjects, member.id)?.[key] ?? [] }))
    .filter((each) => isFault(each) && (each.bundle === undefined || Object.hasOwn(member.assigned, each.bundle)));
  return [...present, ...recent, ...activeMarks(member.site, context.now), ...(cause === "offline" ? [{ cause }] : [])];
}
