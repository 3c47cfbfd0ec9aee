import { minCount } from "../../../shared/waves/percent.ts";
import type { PlannedWave } from "../../../shared/waves/plan.ts";
import { SAMPLE_SIZE, type SiteCounts } from "../facts/site-counts.ts";
import type { Run } from "../model/run.ts";
import { isWayOut } from "../model/run.ts";
import { FAILURES } from "../model/site-progress.ts";
import { type GateVerdict, notCounted, quorumOf, tooFewWitnesses } from "./wave-gate.ts";
import { waveSites } from "./wave-sites.ts";

/**
 * Judges a wave that has passed. The run waits while broken sites leave the wave with less than
 * `success` of its sites healthy, and pauses once the sites that are past their deadline alone do
 * that. Sites that are offline or still updating count neither for the wave nor against it.
 */
export function passedGate(run: Run, index: number, counts: SiteCounts): GateVerdict {
  if (isWayOut(run) || run.promotedWaves.includes(index)) return PASS;
  const { name: wave, success } = run.plan.waves[index] as PlannedWave;
  const sites = waveSites(index, counts);
  const { counted: witnesses, quorum } = quorumOf(sites, run.spec);
  // If the wave has passed only because of sites that were unhealthy before, they must stay
  // healthy.
  const indispensable = witnesses < quorum ? sites.excused.filter(({ progress }) => progress.isBroken) : [];
  const newlyBroken = sites.listBroken();
  const broken = [...newlyBroken, ...indispensable].map(({ site, progress: { outcome, code } }) => {
    return { site, outcome, code };
  });
  if (broken.length === 0) return PASS;

  const healthy = sites.count(["succeeded"]);
  const brokenIds = new Set(broken.map(({ site }) => site));
  const gaveUp = sites.list(["failed", "reverted"]).filter(({ site }) => !brokenIds.has(site));
  const counted = healthy + broken.length + gaveUp.length;
  const needed = Math.min(Math.max(1, minCount(success, counted)), healthy + broken.length);
  if (healthy >= needed) return PASS;

  const failed = broken.filter(({ outcome }) => FAILURES.has(outcome));
  if (healthy + broken.length - failed.length < needed) {
    if (newlyBroken.length === 0) return { kind: "pause", because: tooFewWitnesses(wave, sites) };
    return { kind: "pause", because: { kind: "cannotPass", wave, failed, counted, needed, broken: true } };
  }
  const waitingFor = { count: broken.length, first: broken.slice(0, SAMPLE_SIZE) };
  const figures = { wave, healthy, of: counted, needed, waitingFor, ...notCounted(index, counts) };
  return { kind: "wait", because: { kind: "moving", broken: true, ...figures } };
}

const PASS: GateVerdict = { kind: "pass" };
