import type { HeldByView } from "../../../shared/contract/api/run-status.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { type Reason, SAMPLE_SIZE } from "../../rollout/model/reason.ts";
import type { Details } from "../../rollout/status/reason-row.ts";
import { reasonSentences, rowOf } from "../../rollout/status/reasons.ts";
import { joinSentences } from "../../rollout/status/sentences.ts";

/** The API has the figures that are a single number or text, and a sample of the sites. */
export function heldByView(reason: Reason, details: Details): HeldByView {
  const { kind, wave, sites, checkAt, partial, ...figures } = reason;
  return {
    reason: kind,
    effect: rowOf(reason).effect,
    wave,
    sites: { count: sites.count, first: sites.first.slice(0, SAMPLE_SIZE) },
    figures: Object.fromEntries(
      Object.entries(figures).filter(([, value]) => typeof value === "number" || typeof value === "string"),
    ) as HeldByView["figures"],
    ...(reason.kind === "approval" && reason.given.length > 0 && { approvedBy: [...reason.given] }),
    ...(checkAt !== undefined && { checkAt: formatTimestamp(checkAt) }),
    ...(partial && { partial }),
    words: joinSentences(reasonSentences(reason, details).slice(0, 1)),
  };
}
