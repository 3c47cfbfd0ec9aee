import type { FindingView } from "../contract/api/finding.ts";
import type { RanVersion } from "../contract/api/site-past.ts";
import { originText } from "./change-text.ts";
import { atTime, formatTime } from "./time-text.ts";

/** For example: `from 2 Jan 02:10 until yesterday 02:05`. */
export function spanText({ from, until }: Pick<RanVersion, "from" | "until">, now: number): string {
  if (from === null) return `until ${until === null ? "now" : formatTime(until, now)}`;
  return until === null
    ? `since ${formatTime(from, now)}`
    : `from ${formatTime(from, now)} until ${formatTime(until, now)}`;
}

/** Says who has approved, released and signed a version that a site ran. */
export function responsibleTexts({ origin, approvals, signedBy }: RanVersion, now: number): string[] {
  return [
    ...(approvals ?? []).map(({ who, reason, at }) => `approved by ${who} ${atTime(at, now)}: "${reason}"`),
    ...(approvals?.length === 0 ? ["no approval at the hub"] : []),
    origin === null ? "the hub has no record of who asked for it" : originText(origin),
    ...(signedBy.length === 0 ? [] : [`signed by ${signedBy.join(", ")}`]),
  ];
}

/** For example: `known until 2 Feb 00:00, says ada: "the shop is being rebuilt"`. */
export function knownText({ who, reason, until }: NonNullable<FindingView["known"]>, now: number): string {
  return `known until ${formatTime(until, now)}, says ${who}: "${reason}"`;
}
