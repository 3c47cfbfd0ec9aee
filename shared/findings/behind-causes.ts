/** Each reason why a site is behind is a cause of its own, because each has its own next step. */
import { BEHIND_TEXT, type BehindReason, STOPPED_REMOVAL } from "../texts/behind-reasons.ts";
import { atTime, type ReaderNow } from "../texts/time-text.ts";
import type { Found, SiteGroup, SiteRow } from "./cause.ts";

export type Lag = {
  reason: BehindReason;
  /** This is the version that the site runs, or null if it lacks the bundle. */
  runs: string | null;
  /** This is the version that it should run instead. It equals `runs` if only values differ. */
  wanted: string | null;
  /** Is set if the rollout removes the bundle. */
  removes?: true;
  /** This is null if the candidate is a removal. */
  candidate: string | null;
  opensAt: string | null;
  isBelowFloor?: true;
};

/** For example: `runs pos 1.0.0 instead of 1.1.0, because it is offline`. */
export function lagText(finding: Found<Lag>, now: ReaderNow): string {
  return `${difference(finding)}, because ${textOf(finding).cause(factsOf(finding, now))}`;
}

export function lagAdvice(finding: Found<Lag>): string | undefined {
  return textOf(finding).next?.(factsOf(finding, null));
}

/** A command for one site names the first site that has its reason. */
export function adviceForLags(findings: readonly Found<Lag>[]): string | undefined {
  const byReason = Map.groupBy(findings, ({ facts }) => facts.reason).values();
  return [...byReason].flatMap(([first]) => (first && lagAdvice(first)) ?? []).join(" ") || undefined;
}

function difference({ bundle, facts: { runs, wanted, removes } }: Found<Lag>): string {
  if (runs === null && removes) return `is behind with the removal of ${bundle}`;
  if (runs === null) return `lacks the bundle ${bundle}${wanted === null ? "" : ` ${wanted}`}`;
  if (wanted === null) return `runs ${bundle} ${runs}`;
  if (removes) return `still has ${bundle} ${runs}, which its rollout removes`;
  return `runs ${bundle} ${runs} ${wanted === runs ? "with other values than its rollout" : `instead of ${wanted}`}`;
}

/** A newer hub may give a reason that this program does not know. */
function textOf({ facts: { reason, removes } }: Found<Lag>): (typeof BEHIND_TEXT)[BehindReason] {
  if (removes && reason === "no-stable") return STOPPED_REMOVAL;
  return BEHIND_TEXT[reason] ?? { cause: () => `of the reason "${reason}"` };
}

function factsOf({ site = "", rollout = "", bundle = "", facts }: Found<Lag>, now: ReaderNow) {
  return { ...facts, site, rollout, bundle, opensAt: facts.opensAt && atTime(facts.opensAt, now) };
}

function rowOf(reason: BehindReason): SiteRow<Lag> {
  return {
    severity: BEHIND_TEXT[reason].next === undefined ? "notice" : "warning",
    label: reason === "ahead" ? "newer than its rollout" : "behind",
    what: lagText,
    title: ({ sites, either, first }: SiteGroup<Lag>) =>
      reason === "ahead"
        ? `${sites} ${either("runs", "run")} a newer version than rollout ${first.rollout}`
        : `${sites} ${either("is", "are")} behind in rollout ${first.rollout}`,
    differsBySite: true,
    next: ({ findings }) => adviceForLags(findings),
  };
}

export const BEHIND_CAUSES = Object.fromEntries(
  (Object.keys(BEHIND_TEXT) as BehindReason[]).map((reason) => [`behind-${reason}`, rowOf(reason)]),
) as Readonly<Record<`behind-${BehindReason}`, SiteRow<Lag>>>;
