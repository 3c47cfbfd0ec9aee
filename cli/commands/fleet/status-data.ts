/** This file writes the JSON of `skerry fleet status`. */
import type {
  BundleView,
  FleetView,
  FreezeView,
  HealthCounts,
  RolloutView,
  RunView,
} from "../../../shared/contract/api/fleet.ts";
import { allFindings, type Card, cardOf, cardsOf, detailLines } from "../../../shared/findings/cards.ts";
import { needsPerson } from "../../../shared/findings/cause.ts";
import { countStates, fleetHealth } from "../../../shared/findings/site-state.ts";
import { orderedEntries } from "../../../shared/findings/status/arrange.ts";
import { statusOf } from "../../../shared/findings/status/fleet-status.ts";
import { headline } from "../../../shared/findings/status/headline.ts";
import { type BehindGroup, behindGroups } from "../../../shared/texts/behind-groups.ts";
import { pauseText } from "../../../shared/texts/freeze-text.ts";
import { type KeptGroup, keptGroups } from "../../../shared/texts/kept-objects.ts";
import { endingOf } from "../../inspect/ends-soon.ts";

export function statusData(fleet: FleetView): object {
  const { dependencies, crashes = [], now } = fleet;
  const findings = allFindings(fleet);
  // What ends soon has had a list of its own since before there were findings.
  const others = findings.filter((finding) => endingOf(finding, now) === null && !finding.known);
  const images = fleet.images && [...new Set(Object.values(fleet.images).flat())].toSorted();
  const status = statusOf(fleet);
  const entries = orderedEntries(status);
  return {
    ...fleetStatus(fleet),
    states: Object.fromEntries(countStates(fleet.sites)),
    findings: cardsOf(findings, fleet, null).map(cardData),
    attention: cardsOf(others, fleet, null)
      .filter(needsPerson)
      .map((card) => attentionItem(card, fleet)),
    crashes,
    ending: findings.flatMap((finding) => endingOf(finding, now) ?? []),
    ...(images && { images }),
    dependencies,
    headline: headline(entries, status),
    entries,
  };
}

/** The findings of each site are in the JSON of `site ls`. */
function cardData(card: Card): object {
  const { key, cause, severity, bundle, rollout, run, since, title, because, sites, lines, next } = card;
  const explains = card.explains.map(cardData);
  return { key, cause, severity, bundle, rollout, run, since, title, because, sites, lines, next, explains };
}

export function attentionItem(card: Card, fleet: FleetView): { title: string; reason: string; next?: string } {
  const { title, explains } = card;
  const { next } = cardOf(card.findings, { explains: [], fleet, now: null });
  const linesOf = ({ findings, sites }: Card): string[] =>
    sites.length > 0 ? detailLines(findings, null) : cardOf(findings, { explains: [], fleet, now: null }).lines;
  const reason = [card, ...explains.filter(({ sites }) => sites.length > 0)].flatMap(linesOf).join("\n");
  return { title, reason, ...(next !== undefined && { next }) };
}

/** These fields are read from the sites and runs themselves, and not from the findings. */
export interface FleetStatus {
  fleet: string;
  now: string;
  root: number;
  sites: number;
  health: HealthCounts;
  /** Says who paused all rollouts and why, or is null if the fleet is not paused. */
  paused: string | null;
  /** Lists the freezes that are in effect or planned. */
  freezes: FreezeView[];
  /** Counts the sites that run each version. Within a bundle, the most common version is first. */
  versions: { bundle: string; version: string | null; sites: number }[];
  /** Lists the sites that run neither the stable version nor the candidate of their rollout. */
  behind: BehindGroup[];
  /** Lists the objects that sites keep after a removal. It is left out if there are none. */
  kept?: KeptGroup[];
  rollouts: (Pick<RolloutView, "stable" | "candidate" | "behind" | "waiting"> & {
    name: string;
    run: string | null;
    version: string | null;
    phase: RunView["phase"] | null;
    /** `done` of the run's `of` sites have the version. Retired sites are not counted. */
    done: number;
    of: number;
    status: string;
  })[];
}

export function fleetStatus({ fleet, now, root, sites, runs, rollouts, paused, freezes }: FleetView): FleetStatus {
  const retired = new Set(sites.filter(({ state }) => state === "retired").map(({ id }) => id));
  const kept = keptGroups(sites);
  const running = sites
    .filter(({ id }) => !retired.has(id))
    .flatMap(({ bundles }) => bundles.filter(({ digest }) => digest !== null));
  return {
    fleet,
    now,
    root,
    sites: sites.length,
    health: fleetHealth(sites),
    paused: paused === null ? null : pauseText(paused),
    freezes,
    versions: versionCounts(running),
    behind: behindGroups(sites),
    ...(kept.length > 0 && { kept }),
    rollouts: rollouts.map(({ name, version, refused, deleted, stable, candidate, behind, waiting }) => {
      const run = runs.findLast((each) => each.rollout === name);
      const ofRun = run?.waves.flatMap((wave) => wave.sites).filter(({ site }) => !retired.has(site)) ?? [];
      return {
        name,
        run: run?.id ?? null,
        version: run?.version ?? version,
        phase: run?.phase ?? null,
        done: ofRun.filter(({ outcome }) => outcome === "succeeded").length,
        of: ofRun.length,
        status: refused ?? (deleted ? "its file was deleted" : (run?.words ?? "no run yet")),
        ...(stable !== undefined && { stable, candidate, behind }),
        waiting,
      };
    }),
  };
}

function versionCounts(running: readonly BundleView[]): FleetStatus["versions"] {
  const groups = Map.groupBy(running, ({ bundle, digest }) => `${bundle} ${digest}`);
  return [...groups.values()]
    .map((group) => ({ bundle: group[0]?.bundle ?? "", version: group[0]?.version ?? null, sites: group.length }))
    .toSorted((a, b) => (a.bundle === b.bundle ? b.sites - a.sites : a.bundle < b.bundle ? -1 : 1));
}
