import type { FindingView } from "../../../shared/contract/api/finding.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import type { Finding } from "../../../shared/findings/causes.ts";
import type { KnownMark, Site } from "../../fleet/site.ts";

export function activeMarks({ known = [] }: Site, now: number): KnownMark[] {
  return known.filter(({ until }) => until > now);
}

/** A mark of `offline` also covers the findings that only say that the site is offline. */
export function markOf(
  { cause, bundle }: Pick<FindingView, "cause" | "bundle">,
  marks: readonly KnownMark[],
): KnownMark | undefined {
  const isOfSilence = cause === "long-offline" || cause === "behind-offline";
  return marks.find(
    (mark) => (mark.cause === cause && mark.bundle === bundle) || (isOfSilence && mark.cause === "offline"),
  );
}

export function withMark(finding: Finding, marks: readonly KnownMark[]): Finding {
  const mark = markOf(finding, marks);
  if (mark === undefined) return finding;
  const { who, reason, at, until } = mark;
  return { ...finding, known: { who, reason, at: formatTimestamp(at), until: formatTimestamp(until) } };
}
