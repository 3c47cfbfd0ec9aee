import type { FindingView } from "../../../shared/contract/api/finding.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import type { Finding } from "../../../shared/findings/causes.ts";
import type { KnownMark, Site } from "../../fleet/site.ts";
import { isSameTrouble, subjectsOf } from "./trouble-subjects.ts";

export function activeMarks({ known = [] }: Site, now: number): KnownMark[] {
  return known.filter(({ until }) => until > now);
}

/** A mark of `offline` also covers the findings that only say that the site is offline. */
export function markOf(
  finding: Pick<FindingView, "cause" | "bundle" | "facts">,
  site: Site,
  now: number,
): KnownMark | undefined {
  if (site.known === undefined) return undefined;
  const { cause, bundle } = finding;
  const isOfSilence = cause === "long-offline" || cause === "behind-offline";
  const covers = (mark: KnownMark): boolean =>
    mark.cause === cause && mark.bundle === bundle && isSameTrouble(subjectsOf(finding, site), mark.subjects);
  return activeMarks(site, now).find((mark) => covers(mark) || (isOfSilence && mark.cause === "offline"));
}

export function withMark(finding: Finding, site: Site, now: number): Finding {
  const mark = markOf(finding, site, now);
  if (mark === undefined) return finding;
  const { who, reason, at, until } = mark;
  return { ...finding, known: { who, reason, at: formatTimestamp(at), until: formatTimestamp(until) } };
}
