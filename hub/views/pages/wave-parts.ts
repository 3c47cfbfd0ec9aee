import type { RunView, WaveView } from "../../../shared/contract/api/fleet.ts";
import type { WavePart } from "../../../shared/contract/api/pages.ts";
import type { SiteOutcome } from "../../../shared/contract/documents/rollout.ts";
import { STATE_LABELS } from "../../../shared/findings/site-state.ts";
import type { StatusSite } from "../../../shared/findings/status/entries.ts";
import type { Tone } from "../../../shared/texts/labels.ts";
import { waveSize } from "../../../shared/texts/verb-effect.ts";

const UPDATING: readonly SiteOutcome[] = ["notified", "applying", "verifying"];

/** These parts fill a wave's bar from left to right. The rest of the bar is the pending sites. */
const PARTS: readonly { tone: Tone; text: string; outcomes: readonly SiteOutcome[] }[] = [
  { tone: "good", text: "updated", outcomes: ["succeeded"] },
  { tone: "moving", text: "updating", outcomes: [...UPDATING, "offline"] },
  { tone: "bad", text: "failed", outcomes: ["failed", "timedOut"] },
  { tone: "warn", text: "rolled back", outcomes: ["reverted"] },
  { tone: "away", text: "not counted", outcomes: ["held", "deferred", "ahead", "skipped", "ineligible"] },
];

/** Returns the sites that are in the state `crashing` with the version of this run. */
export function crashingSites({ bundle, digest }: RunView, sites: readonly StatusSite[]): Set<string> {
  const crashing = sites.filter(
    ({ state, findings = [], bundles }) =>
      state === "crashing" &&
      findings.some((each) => each.cause === "crashing" && each.bundle === bundle) &&
      bundles.some((each) => each.digest !== null && digest.startsWith(each.digest)),
  );
  return new Set(crashing.map(({ id }) => id));
}

/** If the run `isOver`, its pending sites never get their turn, and so need their own part. */
export function waveParts(wave: WaveView, crashing: ReadonlySet<string>, isOver = false): WavePart[] {
  const { sites, counts, haveVersion = 0 } = wave;
  const noted = (wanted: string, outcomes = UPDATING): number =>
    sites.filter(({ note, outcome }) => note === wanted && outcomes.includes(outcome)).length;
  const crashes = sites.filter(({ site, outcome }) => outcome === "succeeded" && crashing.has(site)).length;
  // These sites are taken out of the part of their outcome, and are drawn after it.
  const exceptions: Partial<Record<Tone, WavePart[]>> = {
    good: [{ ...STATE_LABELS.crashing, count: crashes }],
    moving: [
      { ...STATE_LABELS.unhealthy, count: noted("unhealthy") },
      { ...STATE_LABELS.offline, count: noted("disconnected") + (counts.offline ?? 0) },
    ],
    bad: [{ ...STATE_LABELS.unhealthy, count: noted("unhealthy", ["timedOut"]) }],
  };
  const parts = PARTS.flatMap(({ tone, text, outcomes }) => {
    const all = outcomes.reduce((sum, outcome) => sum + (counts[outcome] ?? 0), 0);
    const others = exceptions[tone] ?? [];
    return [{ tone, text, count: others.reduce((rest, { count }) => rest - count, all) }, ...others];
  });
  parts.push({ tone: "unknown", text: "updated, with older values", count: haveVersion });
  const shown = parts.filter(({ count }) => count > 0);
  const rest = shown.reduce((left, { count }) => left - count, waveSize(wave));
  if (isOver && shown.length > 0 && rest > 0) shown.push({ tone: "none", text: "not updated", count: rest });
  return Array.from(Map.groupBy(shown, ({ text }) => text).values(), (same) => ({
    ...(same[0] as WavePart),
    count: same.reduce((sum, { count }) => sum + count, 0),
  }));
}
