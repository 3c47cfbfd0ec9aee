import { downloadsImages } from "../../shared/documents/rollout.ts";
import { assertNever, type ErrorCode } from "../../shared/errors.ts";
import { listFirst } from "../../shared/list-first.ts";
import type { Failure, FinishedJob, PauseReason } from "../common/contract/run-status.ts";
import { type NotCounted, type RunStatus, type SiteSample, type WaveProgress } from "../common/contract/run-status.ts";
import type { Revert, Run } from "./run.ts";

/** One line: `canary: 3 of 4 healthy for 6 of 10 s; waiting for s-2 (applying)`. */
export function describeStatus(status: RunStatus): string {
  return "partial" in status ? describePartial(status) : describeWhole(status);
}

/** It says what the run waits for, and gives no figure of the gate. */
function describePartial(status: RunStatus): string {
  switch (status.kind) {
    case "preparing":
      return `too few sites are ready; of your sites, ${describeWhole({ ...status, needed: status.of })}`;
    case "moving":
    case "soaking": {
      const gate =
        status.kind === "moving"
          ? "too few sites are healthy"
          : `soaking for ${ofDuration(status.shortestSeconds, status.soakSeconds)}`;
      const own = status.of === 0 ? "" : `; of your sites, ${status.healthy} of ${status.of} healthy`;
      return `${status.wave}: ${gate}${own}${describeWaiting(status)}`;
    }
    case "quorum":
      if (status.returning) return "waiting up to 1 min for the sites that were connected before the hub started";
      return `${nameOf(status.wave)}: too few sites are available${describeNotCounted(status)}`;
    case "queued":
      return `waiting for ${status.run === status.rollout ? "another run" : status.run}, which updates some of the same sites`;
    case "paused":
      return describeWhole(status, describePartialPause);
    default:
      return `${describeWhole(status, describePartialPause)}; only your sites are counted`;
  }
}

function describePartialPause(why: PauseReason): string {
  const own = (sites: readonly string[]) => `of your sites: ${sites.length === 0 ? "none" : firstOf(sites)}`;
  switch (why.kind) {
    case "failures":
    case "cannotPass":
      return `${why.wave}: too many sites failed; ${own(why.failed.map(withOutcomeAndCode))}`;
    case "notReady":
      return `too many sites are not ready; ${own(why.failed.map(withCode))}`;
    case "nobody":
      return `${nameOf(why.wave)}: no site can show that the version works`;
    case "silent":
      return `more than ${why.atMost} of the sites are offline; ${own(why.sites)}`;
    default:
      return describePause(why);
  }
}

function describeWhole(status: RunStatus, describeReason = describePause): string {
  switch (status.kind) {
    case "preparing": {
      const progress = `${status.ready} of ${status.of} ready${describeNeeded(status)}`;
      const sites = list("waiting for", status.waitingFor, withOutcome) + list("not ready:", status.notReady, withCode);
      return progress + sites + describeNotCounted(status);
    }
    case "moving":
      return `${status.wave}: ${status.healthy} of ${status.of} healthy${describeNeeded(status)}${describeWaiting(status)}`;
    case "soaking": {
      const soaked = ofDuration(status.shortestSeconds, status.soakSeconds);
      return `${status.wave}: ${status.healthy} of ${status.of} healthy for ${soaked}${describeWaiting(status)}`;
    }
    case "quorum": {
      const { wave, counted, of, needed, returning } = status;
      if (returning) {
        const missing = list("missing:", status.offline, siteOnly);
        return `waiting up to 1 min for the sites that were connected before the hub started: ${counted} of ${of} are back${missing}`;
      }
      return `${nameOf(wave)}: ${counted} of ${of} sites available, ${needed} needed${describeNotCounted(status)}`;
    }
    case "approval": {
      const { wave, given, needed, notBy } = status;
      const by = given.length === 0 ? "" : `; approved by ${firstOf(given)}`;
      const starter = notBy === null ? "" : `; ${notBy} started the run and cannot approve it`;
      return `${nameOf(wave)}: ${given.length} of ${needed} approvals${by}${starter}`;
    }
    case "after": {
      const { rollout, forSeconds, soakSeconds } = status;
      if (forSeconds === null) return `waiting for rollout ${rollout} to complete with this version`;
      return `waiting for rollout ${rollout}: completed for ${ofDuration(forSeconds, soakSeconds)}`;
    }
    case "queued": {
      const { run, rollout, site, sites } = status;
      return `waiting for ${run} of rollout ${rollout}, which updates the same sites: ${firstOf([site], sites)}`;
    }
    case "reverting":
    case "reverted": {
      const { kind, why, back, of, behind, left, jobs, keeping } = status;
      const notBack = left.length === 0 ? "" : `; cannot go back: ${firstOf(left)}`;
      const sites = list("waiting for", behind, withOutcome) + notBack + describeKeeping(keeping);
      const stopped = kind === "reverted" && back === 0 && of > 0 ? "the run is stopped, but " : "";
      return `${kind}: ${stopped}${back} of ${of} back on their previous version${sites}${describeJobs(jobs)}; ${describeReason(why)}`;
    }
    case "paused": {
      const { why, also = [], finishing, keeping } = status;
      const reasons = [why, ...also].map(describeReason).join("; also paused: ");
      return `paused: ${reasons}${describeKeeping(keeping)}${list("may still finish:", finishing, withOutcome)}`;
    }
    case "completed": {
      const { healthy, of, behind, fleetPaused, stopped, keeping } = status;
      const stop = stopped === undefined ? "" : `; stopped ${describeReason(stopped)}${describeKeeping(keeping)}`;
      const pause = (fleetPaused ? "; the fleet is paused" : "") + stop;
      const passed = healthy === 0 && of > 0 ? "all waves passed, but now " : "";
      return `completed: ${passed}${healthy} of ${of} healthy${list("waiting for", behind, withOutcome)}${pause}`;
    }
    case "aborted":
      return `aborted by ${status.who}: ${status.reason}`;
    case "superseded":
      return `superseded by ${status.by}`;
    default:
      return assertNever(status);
  }
}

export function describePause(why: PauseReason): string {
  switch (why.kind) {
    case "failures": {
      const sites = firstOf(why.failed.map(withOutcomeAndCode));
      return `${why.wave}: ${why.failed.length} of ${why.ended} failed, more than ${why.over}: ${sites}`;
    }
    case "cannotPass": {
      const possible = `at most ${why.counted - why.failed.length} of ${why.counted} can become healthy`;
      return `${why.wave}: ${possible}, ${why.needed} needed; failed: ${firstOf(why.failed.map(withOutcomeAndCode))}`;
    }
    case "notReady": {
      const possible = `at most ${why.counted - why.failed.length} of ${why.counted} can become ready`;
      return `${possible}, ${why.needed} needed; not ready: ${firstOf(why.failed.map(withCode))}`;
    }
    case "nobody":
      return `${nameOf(why.wave)}: no site can show that the version works; ahead, skipped or ineligible: ${why.sites} of ${why.sites}`;
    case "silent":
      return `${why.sites.length} of ${why.of} sites are offline, more than ${why.atMost}: ${firstOf(why.sites)}`;
    case "person":
      return `by ${why.who}: ${why.reason}`;
    case "file":
      return why.words;
    default:
      return assertNever(why);
  }
}

/** `pos-3 of pos 1.2.0 was reverted: by ada: wrong prices`. */
export function describeStop({ id, target, revert, abort }: Pick<Run, "id" | "target" | "revert" | "abort">): string {
  const how = revert ? `reverted: ${describePause(revert.because)}` : `aborted by ${abort?.who}: ${abort?.reason}`;
  return `${id} of ${target.bundle} ${target.version} was ${how}`;
}

export function describeRollback({ covers, because, jobs }: Revert, run: Pick<Run, "plan" | "sites">): string {
  const sites = typeof covers === "number" ? `wave ${run.plan.waves[covers]?.name}` : "all sites";
  const left = [...run.sites].flatMap(([site, { why, returnTo }]) => (returnTo === null ? [`${site} (${why})`] : []));
  const reasons = firstOf(left);
  const notBack = left.length === 0 ? "" : `; cannot go back: ${reasons}`;
  return `sends ${sites} back to the previous version: ${describePause(because)}${notBack}${describeJobs(jobs)}`;
}

/** Empty if there are none. */
export function describeJobs(jobs: readonly FinishedJob[]): string {
  const names = jobs.map(({ job, sites }) => `Job ${job}${sites === 1 ? "" : ` (${sites} sites)`}`);
  return jobs.length === 0 ? "" : `; not undone: ${firstOf(names)}`;
}

function nameOf(wave: string | null): string {
  return wave ?? "before the first wave";
}

function describeNeeded({ needed, of }: { needed: number; of: number }): string {
  return needed === of ? "" : `, ${needed} needed`;
}

function describeWaiting(progress: WaveProgress): string {
  return list("waiting for", progress.waitingFor, withOutcome) + describeNotCounted(progress);
}

function describeNotCounted({ offline, held, deferred }: NotCounted): string {
  return list("offline:", offline, siteOnly) + list("held:", held, siteOnly) + list("deferred:", deferred, withReason);
}

function describeWait(code: ErrorCode): string {
  return code === "rushed" ? "waits for its signed delay" : "waits for another bundle";
}

const siteOnly = ({ site, note }: Failure) => (note === undefined ? site : `${site} (${note})`);
const withOutcome = (site: Failure) => `${site.site} (${describeOutcome(site)})`;
const describeOutcome = (site: Failure) => {
  if (site.note === "node-down") return `its node ${site.node} is not ready`;
  if (site.note === "disconnected") return "not connected, soon counted as offline";
  return site.note ?? (downloadsImages(site) ? "downloading images" : site.outcome);
};
const withReason = ({ site, code }: Failure) => (code === null ? site : `${site} (${describeWait(code)})`);
const withCode = ({ site, code }: Failure) => `${site} (${code})`;
const withOutcomeAndCode = ({ site, outcome, code }: Failure) =>
  `${site} (${code === null ? outcome : `${outcome}, ${code}`})`;

function describeKeeping(sites: SiteSample | undefined): string {
  return list("still on the reverted version:", sites, siteOnly);
}

function list(label: string, sites: SiteSample | undefined, describe: (site: Failure) => string): string {
  return sites === undefined || sites.count === 0
    ? ""
    : `; ${label} ${firstOf(sites.first.map(describe), sites.count)}`;
}

function firstOf(items: readonly string[], count: number = items.length): string {
  return listFirst(items, 3, count);
}

/** Both in the unit that suits the longer one, rounded down: `6 of 10 s`. */
function ofDuration(seconds: number, of: number): string {
  const [unit, size] = of < 120 ? ["s", 1] : of < 7200 ? ["min", 60] : ["h", 3600];
  return `${Math.floor(seconds / size)} of ${Math.floor((of / size) * 10) / 10} ${unit}`;
}
