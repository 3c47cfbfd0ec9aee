import { durationMs } from "../../../shared/contract/documents/schema-types.ts";
import { minCount } from "../../../shared/waves/percent.ts";
import type { PlannedWave } from "../../../shared/waves/plan.ts";
import { kindOfBundle, lastsSince } from "../../fleet/trouble-record.ts";
import { hasSafeguard } from "../model/purpose.ts";
import { allOf, type Reason } from "../model/reason.ts";
import { soakOf } from "../model/run.ts";
import { FAILURES } from "../model/site-progress.ts";
import { baselineOf } from "./baseline.ts";
import { sparesOthers } from "./comparison.ts";
import type { GateInput } from "./gate.ts";
import { exposedSites } from "./wave-downtime.ts";
import { quorumOf } from "./wave-gate.ts";
import { failuresOf, waveSites } from "./wave-sites.ts";

const MINUTE_MS = 60_000;

/**
 * A file that asks for an automatic revert must not wait for ever for one broken canary. So its
 * `failure.then` applies if broken sites keep a wave from passing for a whole soak.
 */
export function staysBrokenGate(input: GateInput): Reason[] {
  const { run, found } = input;
  if (run.spec.failure.then === "pause" || !hasSafeguard(run, "automaticRevert")) return [];
  return found.flatMap((reason) =>
    reason.kind === "broken" || reason.kind === "too-few-healthy" ? verdictOn(reason, input) : [],
  );
}

function verdictOn({ wave: name, of, needed }: Reason<"broken" | "too-few-healthy">, input: GateInput): Reason[] {
  const { run, counts, fleet } = input;
  const wave = run.plan.waves.findIndex((each) => each.name === name);
  const planned = run.plan.waves[wave] as PlannedWave;
  const patienceMs = Math.max(1000 * soakOf(run, planned), durationMs(run.spec.site.deadline));
  const [kind, sites, exposed] = [
    kindOfBundle(run.target.bundle),
    waveSites(wave, counts),
    exposedSites(wave, false, input),
  ];
  const names = new Set(sites.broken.flatMap(({ site, progress }) => (progress.isExcusable ? [] : site)));
  const broken = exposed.flatMap((each) => {
    const { from, until } = each.hours;
    const onset = names.has(each.site) ? lastsSince(each.state, kind) : undefined;
    const isOverdue = onset !== undefined && onset >= from && onset + patienceMs <= until - MINUTE_MS;
    return isOverdue ? { ...each, onset, downtime: until - onset, lasts: true } : [];
  });
  // Sites that are only away for the night must not make the broken ones decisive.
  const { reachable } = quorumOf(sites, run);
  const possible = reachable - sites.count(FAILURES) - broken.length;
  if (broken.length === 0 || possible >= Math.max(1, minCount(planned.success, reachable))) return [];
  const hours = exposed.map((each) => each.hours);
  if (!sparesOthers(broken, baselineOf({ kind, isInherited: false }, hours, run, fleet))) return [];
  return [{ kind: "stayed-broken", wave: name, sites: allOf(failuresOf(broken)), counted: of, needed }];
}
