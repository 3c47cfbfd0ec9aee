import type { FleetExport, RunUnderWay } from "../../../shared/contract/api/fleet-export.ts";
import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import type { FleetMember, Site } from "../../fleet/site.ts";
import { runsForSteps } from "../../rollout/desired/steps.ts";
import { holdReason } from "../../rollout/facts/evidence.ts";
import { historyOf, selectorOf } from "../../rollout/facts/history.ts";
import { keepsVersions } from "../../rollout/model/purpose.ts";
import { isUnderWay } from "../../rollout/model/run.ts";
import { choiceOf, isSlow } from "../../rollout/requests/planned-sites.ts";
import { completions, healthySince, runForecast } from "../runs/run-forecast.ts";
import { allRuns, type Snapshot } from "../snapshot.ts";
import { fleetPauseView } from "./fleet-pause.ts";

export function exportFleet(snapshot: Snapshot, onlyBundle?: string): FleetExport {
  const { fleet, now, members, runs, archive, bundles } = snapshot;
  const versions = new Map<string, FleetExport["versions"][number]>();
  for (const run of allRuns({ runs, archive })) {
    const { bundle, version: name, digest, pair, floor } = run.target;
    versions.set(digest, { bundle, version: name, digest, pair, floor });
  }
  for (const [bundle, published] of bundles) {
    for (const [name, found] of published) {
      if (found.kind === "refused") continue;
      const { digest, pair, floor, variables, scope, publication } = found;
      const { createdAt } = publication;
      const exported = { bundle, version: name, digest, pair, floor, variables, scope, createdAt };
      versions.set(digest, found.removes ? { ...exported, removes: true } : exported);
    }
  }
  const sites = members.map(({ id, labels, bundles, floors, sets, barred, site }) => ({
    id,
    labels,
    bundles: [...bundles],
    floors,
    ...(sets !== undefined && {
      sets: Object.fromEntries(Object.entries(sets).map(([key, names]) => [key, [...names]])),
    }),
    ...(barred !== undefined && { barred }),
    ...((site.presence !== "online" || holdReason(site) !== null) && { isAbsent: true as const }),
    ...whoDecides(site),
    runs: (site.report?.body.items ?? [])
      .filter(({ bundle }) => bundle === (onlyBundle ?? bundle))
      .map(({ bundle, digest, values, marks, previous, earlier = previous, jobs, state, objects }) => ({
        bundle,
        digest,
        ...(marks !== undefined && { marks }),
        ...(earlier !== undefined && { previous: earlier }),
        ...(jobs !== undefined && { jobs }),
        state,
        ...(objects !== undefined && { objects }),
        values,
        healthySince: formatTimestamp(healthySince(site, bundle) ?? now),
      })),
  }));
  return {
    kind: "FleetExport/v1",
    fleet,
    at: formatTimestamp(now),
    timing: { ...timingOf(snapshot), underWay: runsUnderWay(snapshot, onlyBundle) },
    upgrades: exportUpgrades(snapshot),
    choice: exportChoice(snapshot),
    sites: sites.toSorted((a, b) => (a.id < b.id ? -1 : 1)),
    versions: [...versions.values()],
  };
}

function whoDecides({ report }: Site): Pick<FleetExport["sites"][number], "isVisited" | "owner"> {
  const owner = report?.body.owner;
  return {
    ...(report?.imported && { isVisited: true }),
    ...(owner && { owner: { approve: owner.approve, windows: owner.windows } }),
  };
}

function timingOf(snapshot: Snapshot): NonNullable<FleetExport["timing"]> {
  const { paused, freezes } = fleetPauseView(snapshot);
  return {
    isPaused: snapshot.restored !== undefined || paused?.by.some(({ isFreeze }) => isFreeze !== true) === true,
    suspectsClock: snapshot.wrongClock !== undefined,
    freezes: freezes.map(({ from, until }) => ({ from, until })),
    completed: completions(snapshot).map(({ at, ...run }) => ({ ...run, at: formatTimestamp(at) })),
  };
}

function runsUnderWay(snapshot: Snapshot, onlyBundle?: string): RunUnderWay[] {
  const fleet = { ...snapshot, members: new Map(snapshot.members.map((member) => [member.id, member])) };
  return snapshot.runs.flatMap((seen) => {
    const { id, rollout, target, spec, sites } = seen.run;
    if (!isUnderWay(seen.run) || target.bundle !== (onlyBundle ?? target.bundle)) return [];
    const own = snapshot.members.filter((member) => sites.has(member.id) && matchesLabels(spec.sites, member.labels));
    const end = runForecast(seen, fleet)?.end ?? null;
    return { run: id, rollout, bundle: target.bundle, sites: own.map((member) => member.id), end };
  });
}

/** Says what speaks for or against each site as a canary, as the hub would find for a new run. */
function exportChoice({ members, runs, now }: Snapshot): NonNullable<FleetExport["choice"]> {
  const last = new Map(runs.flatMap(({ run }) => (keepsVersions(run) ? [] : [[run.rollout, run] as const])));
  const unfinished = [...last.values()].flatMap((run) =>
    run.stage.kind === "completed"
      ? []
      : members.flatMap((member) => {
          const wave = choiceOf(member, [run], now).unfinishedWave;
          return wave === undefined ? [] : { rollout: run.rollout, site: member.id, wave };
        }),
  );
  return {
    longSilent: members.flatMap((member) => (choiceOf(member, [], now).isLongSilent ? member.id : [])),
    slow: members.flatMap((member) => slowEntries(member, now)),
    unfinished,
  };
}

function slowEntries(member: FleetMember, now: number): { site: string; bundle?: string }[] {
  if (isSlow(member, now)) return [{ site: member.id }];
  const { suspended = [] } = member.site.report?.body ?? {};
  return suspended.map(({ bundle }) => (bundle === undefined ? { site: member.id } : { site: member.id, bundle }));
}

function exportUpgrades(snapshot: Snapshot): NonNullable<FleetExport["upgrades"]> {
  const versions = [...snapshot.bundles.values()].flatMap((published) => [...published.values()]);
  const from = versions.flatMap((each) => (each.kind === "accepted" && each.from ? [[each.digest, each.from]] : []));
  const histories = [...Map.groupBy(allRuns(snapshot), ({ target }) => target.bundle).values()].map((runs) =>
    historyOf(runs),
  );
  const steps = histories.flatMap((history) =>
    [...history.rollouts.keys()].flatMap((rollout) =>
      runsForSteps(rollout, history).map((run) => ({
        rollout,
        digest: run.target.digest,
        sites: selectorOf(run) ?? {},
      })),
    ),
  );
  return { from: Object.fromEntries(from), steps };
}
