import { matchesLabels } from "../contract/documents/label-selector.ts";
import { type Rollout, type RolloutWave, writtenWaves } from "../contract/documents/rollout.ts";
import { durationMs } from "../contract/documents/schema-types.ts";
import { sha256Hex } from "../crypto/sha256.ts";
import { AppError } from "../errors.ts";
import { listFirst } from "../list-first.ts";
import { ownValue } from "../own-value.ts";
import { autoWaves, type Cargo } from "./auto-waves.ts";
import { chooseSites } from "./choose-sites.ts";
import { ineligibleReason, isOutOfScope } from "./eligibility.ts";
import { sitesWithOwnValues } from "./hub-values.ts";
import { minCount, tolerableUnhealthy } from "./percent.ts";
import type { ExcludedSite, Plan, PlannedWave, Target } from "./plan.ts";
import { type PlanSite, runningAt, unhealthyObjects } from "./plan.ts";
import { timeZoneOf, ZONE_LABEL } from "./time-zone.ts";

/**
 * Assigns the selected sites to waves, ordered by a hash of the seed and the site's id. This way,
 * the canaries are not always the first sites in the alphabet, and a site that joins or leaves
 * moves at most one other site from each wave to the next.
 *
 * Throws an `AppError` whose `where` is a JSON pointer into the rollout file. Its code is `schema`
 * if the selection or a wave matches no site, and `record`, `scope` or `floor` if no selected site
 * can run the target.
 */
export function createPlan(
  spec: Rollout,
  target: Target,
  fleet: readonly PlanSite[],
  seed: string,
  cargo: Cargo = "version",
): Plan {
  if (fleet.length === 0) {
    throw new AppError("schema", "the fleet has no site yet", {
      where: "/sites",
      fix: "add one with `skerry site accept`: the rollout then starts automatically",
    });
  }
  const selected = fleet.filter((member) => matchesLabels(spec.sites, member.labels));
  if (selected.length === 0) {
    throw new AppError("schema", "`sites` matches no site of the fleet", {
      where: "/sites",
      fix: "correct the labels",
    });
  }
  const left = selected.flatMap((member): ExcludedSite[] => {
    const reason = ineligibleReason(member, target);
    return reason === null ? [] : [{ site: member.id, ...reason }];
  });
  const excluded = new Set(left.map(({ site }) => site));
  const eligible = shuffle(
    selected.filter(({ id }) => !excluded.has(id)),
    seed,
  );
  if (eligible.length === 0) throw noEligibleSite(left, target);
  checkWavesCanTest(spec, target, selected);
  checkTimeZones(spec, eligible);
  const own = sitesWithOwnValues(spec, eligible);
  const avoided = new Set([...fewUnhealthySites(eligible, target), ...eligible.filter((each) => each.isLongSilent)]);
  const waves = spec.waves === "auto" ? autoWaves(spec, eligible, avoided, cargo) : planWaves(spec, eligible, avoided);
  const passedOver = sitesPassedOver(spec, waves, avoided);
  return {
    seed,
    waves,
    left: left.toSorted((a, b) => (a.site < b.site ? -1 : 1)),
    doubly: sitesOfSeveralWaves(spec, eligible),
    ...(passedOver.length > 0 && { passedOver }),
    ...(own.length > 0 && { own }),
  };
}

/**
 * Returns the sites that cannot test a version, because the bundle is unhealthy there already. If
 * there are many, the version is probably their fix, and they are the right sites to test it.
 */
function fewUnhealthySites(eligible: readonly PlanSite[], { bundle }: Target): ReadonlySet<PlanSite> {
  const unhealthy = eligible.filter((member) => {
    const running = runningAt(member, bundle);
    return member.unfinishedWave === undefined && running !== undefined && unhealthyObjects(running) > 0;
  });
  return new Set(unhealthy.length <= tolerableUnhealthy(eligible.length) ? unhealthy : []);
}

/** Returns the avoided sites that an earlier wave than their own could have taken. */
function sitesPassedOver(spec: Rollout, waves: readonly PlannedWave[], avoided: ReadonlySet<PlanSite>): string[] {
  const passedOver = new Set<string>();
  let remaining = [...avoided];
  for (const { name, sites } of remaining.length === 0 ? [] : waves) {
    const selector = writtenWaves(spec).find((wave) => wave.name === name)?.sites ?? {};
    const taken = new Set(sites);
    remaining = remaining.filter(({ id }) => !taken.has(id));
    for (const { id, labels } of remaining) if (matchesLabels(selector, labels)) passedOver.add(id);
  }
  return [...passedOver].toSorted();
}

/**
 * Refuses a wave in which no site can run the target, because later waves would then get a version
 * that this wave has not tested.
 */
function checkWavesCanTest(spec: Rollout, target: Target, selected: readonly PlanSite[]): void {
  for (const [index, { name, sites }] of writtenWaves(spec).entries()) {
    const members = sites === undefined ? [] : selected.filter(({ labels }) => matchesLabels(sites, labels));
    const [first] = members;
    if (first === undefined || members.some((member) => ineligibleReason(member, target) === null)) continue;
    const where = `/waves/${index}/sites`;
    if (members.every((member) => isOutOfScope(member, target))) {
      throw new AppError("scope", `all sites of wave ${name} are outside the signed scope of ${target.version}`, {
        where,
        fix: "remove the wave, or release a version with a wider `scope`",
      });
    }
    const reason = ineligibleReason(first, target);
    if (reason?.code !== "floor") continue;
    throw new AppError(
      "floor",
      `no site of wave ${name} can roll back to ${target.version}; ${first.id}: ${reason.why}`,
      {
        where,
        fix: "publish the old content as a new version, or remove the wave",
      },
    );
  }
}

/** A site without a known time zone would never have an open window. */
function checkTimeZones(spec: Rollout, eligible: readonly PlanSite[]): void {
  const index = (spec.windows ?? []).findIndex(({ zone }) => zone === "site");
  if (index === -1) return;
  const without = eligible.filter(({ labels }) => timeZoneOf(labels) === undefined).map(({ id }) => id);
  if (without.length === 0) return;
  const sites = listFirst(without.toSorted(), 3);
  throw new AppError("schema", `no known time zone in the label ${ZONE_LABEL} of ${sites}`, {
    where: `/windows/${index}/zone`,
    fix: `add a label such as \`${ZONE_LABEL}: Europe.Berlin\` to these sites, or name one time zone here for all`,
  });
}

function shuffle(members: readonly PlanSite[], seed: string): PlanSite[] {
  return members
    .map((member) => {
      const hash = sha256Hex(`${seed}\n${member.id}`);
      // Numbers sort faster than strings, and a number can hold 13 hex digits exactly.
      return { member, hash, prefix: Number.parseInt(hash.slice(0, 13), 16) };
    })
    .toSorted((a, b) => a.prefix - b.prefix || (a.hash < b.hash ? -1 : 1))
    .map(({ member }) => member);
}

function planWaves(spec: Rollout, eligible: readonly PlanSite[], avoided: ReadonlySet<PlanSite>): PlannedWave[] {
  const waves: PlannedWave[] = [];
  let remaining = eligible;
  for (const [index, wave] of writtenWaves(spec).entries()) {
    const members = membersOf(wave, index, remaining, eligible.length, avoided);
    const takesAll = wave.sites === undefined && wave.take === undefined && wave.upTo === undefined;
    if (members.length === 0 && takesAll) continue;
    if (members.length === 0) throw emptyWave(wave, index, eligible, remaining);
    waves.push(plannedWave(wave, members));
    const taken = new Set(members);
    remaining = remaining.filter((member) => !taken.has(member));
  }
  if (remaining.length > 0) waves.push(plannedWave({ name: "rest", soak: "0", success: "100%" }, remaining));
  return waves;
}

function plannedWave(
  { name, soak, success }: Pick<RolloutWave, "name" | "soak" | "success">,
  members: readonly PlanSite[],
): PlannedWave {
  return { name, sites: members.map(({ id }) => id), soakSeconds: durationMs(soak) / 1000, success };
}

function membersOf(
  wave: RolloutWave,
  index: number,
  remaining: readonly PlanSite[],
  total: number,
  avoided: ReadonlySet<PlanSite>,
): readonly PlanSite[] {
  const { sites, take, upTo, spread = [] } = wave;
  const matching = sites === undefined ? remaining : remaining.filter((member) => matchesLabels(sites, member.labels));
  for (const [position, label] of spread.entries()) {
    if (matching.length === 0 || matching.some(({ labels }) => ownValue(labels, label) !== undefined)) continue;
    throw new AppError("schema", `no site for wave ${wave.name} has the label ${label}`, {
      where: `/waves/${index}/spread/${position}`,
      fix: "correct the label",
    });
  }
  if (take !== undefined) return chooseSites(toCount(take, matching.length), matching, spread, avoided);
  if (upTo === undefined) return matching;
  return chooseSites(Math.max(0, toCount(upTo, total) - (total - remaining.length)), matching, spread, avoided);
}

function toCount(amount: number | string, of: number): number {
  return typeof amount === "number" ? amount : minCount(amount, of);
}

function sitesOfSeveralWaves(spec: Rollout, eligible: readonly PlanSite[]): Plan["doubly"] {
  const selective = writtenWaves(spec).filter(({ sites }) => sites !== undefined);
  if (selective.length < 2) return [];
  return eligible
    .map(({ id, labels }) => ({
      site: id,
      waves: selective.filter(({ sites = {} }) => matchesLabels(sites, labels)).map(({ name }) => name),
    }))
    .filter(({ waves }) => waves.length > 1)
    .toSorted((a, b) => (a.site < b.site ? -1 : 1));
}

function emptyWave(
  { name, sites, upTo }: RolloutWave,
  index: number,
  eligible: readonly PlanSite[],
  remaining: readonly PlanSite[],
): AppError {
  const error = (message: string, key: string) =>
    new AppError("schema", message, { where: `/waves/${index}/${key}`, fix: "correct the wave, or remove it" });
  if (sites !== undefined && !eligible.some(({ labels }) => matchesLabels(sites, labels))) {
    return error(`wave ${name} matches no site that the rollout selects`, "sites");
  }
  const taken = eligible.length - remaining.length;
  if (upTo !== undefined && toCount(upTo, eligible.length) <= taken) {
    return error(`wave ${name} is empty: earlier waves have ${taken} of ${eligible.length} sites already`, "upTo");
  }
  const key = sites !== undefined ? "sites" : upTo !== undefined ? "upTo" : "take";
  return error(`wave ${name} is empty: earlier waves have all of its sites`, key);
}

function noEligibleSite(left: readonly ExcludedSite[], { bundle, version }: Target): AppError {
  const tooOld = left.find(({ code }) => code === "floor");
  if (tooOld === undefined && left.some(({ code }) => code === "scope")) {
    return new AppError("scope", `the signed scope of ${bundle} ${version} includes none of the selected sites`, {
      where: "/sites",
      fix: "correct `sites` or the labels of the sites, or release a version with a wider `scope`",
    });
  }
  if (tooOld === undefined) {
    return new AppError("record", `none of the ${left.length} selected sites may have the bundle ${bundle}`, {
      where: "/sites",
      fix: "list the bundle in the site records and sign them; if they are signed, run `skerry publish`",
    });
  }
  return new AppError("floor", `no selected site can roll back to ${version}; ${tooOld.site}: ${tooOld.why}`, {
    where: "/version",
    fix: "publish the old content as a new version",
  });
}
