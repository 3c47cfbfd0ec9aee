import type * as stateOf from "../../agent/target/bundle-state.ts";
import type * as desiredOf from "../../agent/target/desired-state.ts";
import type * as blockedOf from "../../hub/fleet/blocked.ts";
import type * as commitOf from "../../hub/fleet/commits.ts";
import type * as admissionOf from "../../hub/rollout/desired/admission.ts";
import type * as membershipOf from "../../hub/rollout/desired/membership.ts";
import type * as wayOf from "../../hub/rollout/desired/revert-destination.ts";
import type * as stepOf from "../../hub/rollout/desired/steps.ts";
import type * as blockerOf from "../../hub/rollout/facts/blockers.ts";
import type * as factsOf from "../../hub/rollout/facts/bundle-facts.ts";
import type * as historyOf from "../../hub/rollout/facts/history.ts";
import type * as gateOf from "../../hub/rollout/gates/passed-gate.ts";
import type * as troubleOf from "../../hub/rollout/gates/trouble-gate.ts";
import type * as changeOf from "../../hub/rollout/requests/file-change.ts";
import type * as startOf from "../../hub/rollout/requests/start-run.ts";
import type * as successionOf from "../../hub/rollout/requests/succession.ts";
import type * as verbOf from "../../hub/rollout/requests/verb-rules.ts";
import type * as findingsOf from "../../hub/views/findings/site-findings.ts";
import type * as fleetViewOf from "../../hub/views/fleet/fleet-view.ts";
import type * as suspensionOf from "../../shared/contract/messages/suspension.ts";
import type * as orderOf from "../../shared/version-order.ts";
import type { PROPERTIES } from "./oracle/properties.ts";

/** A cause that once broke a promise, put back into the product. The oracle must notice it. */
export interface PlantedBug {
  name: string;
  promise: number | (typeof PROPERTIES)[number];
  /** It keeps all promises without the bug. */
  sequence: string;
  /** By `module function`. */
  functions: Readonly<Record<string, (real: never) => unknown>>;
}

function replacing<F>(key: string, by: (real: F) => F): PlantedBug["functions"] {
  return { [key]: by };
}

const START = "hub/rollout/requests/start-run.ts startRun";
const ADMISSION = "hub/rollout/desired/admission.ts admission";
const BLOCKERS = "hub/rollout/facts/blockers.ts blockers";
const STEP_BACK = "hub/rollout/requests/file-change.ts revertedByFile";
const WAY_BACK = "hub/rollout/desired/revert-destination.ts rollbackPlan";

export const PLANTED_BUGS: readonly PlantedBug[] = [
  {
    name: "a wave that has passed is not looked at again",
    promise: 10,
    sequence: "half way, pause: canary breaks",
    // Each of the two gates alone holds this run.
    functions: {
      ...replacing<typeof gateOf.brokenGate>("hub/rollout/gates/passed-gate.ts brokenGate", () => () => []),
      ...replacing<typeof troubleOf.troubleGate>("hub/rollout/gates/trouble-gate.ts troubleGate", () => () => []),
    },
  },
  {
    name: "hub and agent do not look at suspensions",
    promise: 4,
    sequence: "half way, pause: suspend canary, revert",
    functions: replacing<typeof suspensionOf.suspensionsOf>(
      "shared/contract/messages/suspension.ts suspensionsOf",
      () => () => [],
    ),
  },
  {
    name: "a site that verifies counts as if it had committed",
    promise: 1,
    sequence: "half way, pause: revert",
    functions: replacing<typeof commitOf.commitsOf>("hub/fleet/commits.ts commitsOf", (real) => (site, bundle) => {
      const commits = real(site, bundle);
      return site.report?.body.items[0]?.state === "verifying"
        ? [...commits.slice(0, -1), ...commits.slice(-2, -1)]
        : commits;
    }),
  },
  {
    name: "the hub forgets commits that a report no longer names",
    promise: 1,
    sequence: "completed, pause: site redeploy, revert",
    functions: replacing<typeof commitOf.rememberCommits>("hub/fleet/commits.ts rememberCommits", () => (site) => site),
  },
  {
    name: "a rollback looks at each site only when it begins",
    promise: 1,
    sequence: "half way, pause: revert",
    functions: replacing<typeof wayOf.rollbackPlan>(WAY_BACK, (real) => (site, facts) => {
      const found = real(site, facts);
      return found?.run.revert?.at === facts.now ? found : null;
    }),
  },
  {
    name: "a fix ends the rollback",
    promise: 1,
    sequence: "completed, pause: revert, release, pause",
    functions: replacing<typeof wayOf.rollbackPlan>(WAY_BACK, (real) => (site, facts) => {
      const found = real(site, facts);
      return found?.run.superseded === undefined ? found : null;
    }),
  },
  {
    name: "a run does not know which sites had its version before",
    promise: 1,
    sequence: "completed, revertAll: sites return, widen",
    functions: replacing<typeof startOf.startRun>(START, (real) => (...given) => {
      const run = real(...given);
      return { ...run, plan: { ...run.plan, had: {} } };
    }),
  },
  {
    name: "the hub does not know of phases with noReturn",
    promise: 1,
    sequence: "completed, revertAll: release bad with noReturn",
    functions: replacing<typeof factsOf.contentOf>(
      "hub/rollout/facts/bundle-facts.ts contentOf",
      () => () => undefined,
    ),
  },
  {
    name: "a run takes no site down from a version of an earlier run",
    promise: 5,
    sequence: "completed, pause: sites return, name v1",
    functions: replacing<typeof membershipOf.exclusion>(
      "hub/rollout/desired/membership.ts exclusion",
      (real) => (run, site, facts) =>
        (site.item?.marks?.[0][1] ?? 0) > run.target.pair[1] ? { reason: "ahead" } : real(run, site, facts),
    ),
  },
  {
    name: "an admitted site may never go down",
    promise: 5,
    sequence: "completed, pause: sites return, name v1",
    functions: replacing<typeof admissionOf.admission>(ADMISSION, (real) => (...given) => {
      const found = real(...given);
      return "target" in found ? { ...found, mayGoDown: false } : found;
    }),
  },
  {
    name: "a file that goes down to a reverted version starts it",
    promise: 3,
    sequence: "completed, pause: sites return, release, revert, release, git revert",
    functions: replacing<typeof historyOf.stopsOf>("hub/rollout/facts/history.ts stopsOf", () => () => []),
  },
  {
    name: "a stop holds only in its own rollout",
    promise: 3,
    sequence: "completed, pause: sites return, stage, git revert staging",
    functions: replacing<typeof blockerOf.blockers>(BLOCKERS, (real) => (run, facts) => {
      const own = facts.runs.filter(({ rollout }) => rollout === "staging" && run.spec.after !== undefined);
      return own.some(({ revert }) => revert !== undefined) ? [] : real(run, facts);
    }),
  },
  {
    name: "a new run begins without the pause of the last one",
    promise: 4,
    sequence: "completed, pause: release, pause, comment",
    functions: replacing<typeof startOf.startRun>(START, (real) => (...given) => ({ ...real(...given), pauses: [] })),
  },
  {
    name: "the pause of the fleet leaves out completed runs",
    promise: 4,
    sequence: "completed, pause: fleet pause",
    functions: replacing<typeof blockerOf.blockers>(
      BLOCKERS,
      (real) => (run, facts) => real(run, run.stage.kind === "completed" ? { ...facts, fleetPauses: [] } : facts),
    ),
  },
  {
    name: "commands for one site do not look at pauses",
    promise: 4,
    sequence: "failed, pause: site retry",
    functions: replacing<typeof admissionOf.admission>(
      ADMISSION,
      (real) =>
        (owner, site, ...more) =>
          real(site.asked?.again ? { ...owner, blockers: [] } : owner, site, ...more),
    ),
  },
  {
    name: "a request for a retry from before a failure repeats it",
    promise: 5,
    sequence: "completed, pause: release bad for slow",
    functions: {
      ...replacing<typeof desiredOf.fromAssignment>(
        "agent/target/desired-state.ts fromAssignment",
        (real) =>
          (...given) => ({
            ...real(...given),
            retry: true,
          }),
      ),
      ...replacing<typeof stateOf.giveUp>(
        "agent/target/bundle-state.ts giveUp",
        (real) =>
          (before, { code, message, needsPerson }, since) =>
            real(before, { code, message, needsPerson }, since),
      ),
    },
  },
  {
    name: "a site gets one retry in a run",
    promise: 5,
    sequence: "failed, pause: retry",
    functions: replacing<typeof verbOf.canRetry>(
      "hub/rollout/requests/verb-rules.ts canRetry",
      (real) => (progress) => progress.retriedAt === undefined && real(progress),
    ),
  },
  {
    name: "the hub knows neither the delay of a site, nor why it waits",
    promise: 5,
    sequence: "completed, revertAll: release with delay",
    functions: {
      ...replacing<typeof blockedOf.obstacleOf>("hub/fleet/blocked.ts obstacleOf", () => () => null),
      ...replacing<typeof startOf.startRun>(START, (real) => (order, ...more) => {
        const { delays: _, ...target } = order.target;
        return real({ ...order, target }, ...more);
      }),
    },
  },
  {
    name: "a plan does not look at the scope",
    promise: 5,
    sequence: "completed, revertAll: release with scope",
    functions: replacing<typeof startOf.startRun>(START, (real) => (order, ...more) => {
      const { scope: _, ...target } = order.target;
      return real({ ...order, target }, ...more);
    }),
  },
  {
    name: "a failure with an older record counts for the newer one",
    promise: 6,
    sequence: "failed, pause: repair, new record, retry",
    functions: replacing<typeof findingsOf.siteFindings>(
      "hub/views/findings/site-findings.ts siteFindings",
      (real) => (member, context) => {
        const [item] = member.site.report?.body.items ?? [];
        const found = real(member, context);
        return item !== undefined && item.failed?.digest === item.digest ? { ...found, state: "rolled-back" } : found;
      },
    ),
  },
  {
    name: "the page shows a site that has rolled back as healthy",
    promise: 6,
    sequence: "failed, pause: wait",
    functions: replacing<typeof fleetViewOf.fleetView>(
      "hub/views/fleet/fleet-view.ts fleetView",
      (real) =>
        (...args) => {
          const fleet = real(...args);
          const sites = fleet.sites.map((site) =>
            site.state === "rolled-back" ? { ...site, state: "healthy" } : site,
          );
          return { ...fleet, sites };
        },
    ),
  },
  {
    name: "a site that has moved belongs to no rollout",
    promise: "twins agree",
    sequence: "regions, pause: south releases, wait, n3 moves",
    functions: replacing<typeof membershipOf.ownerOf>(
      "hub/rollout/desired/membership.ts ownerOf",
      (real) => (site, facts) => {
        const owner = real(site, facts);
        return site.sent?.run.startsWith(`${owner?.run.rollout}-`) === false ? undefined : owner;
      },
    ),
  },
  {
    name: "a step back to other values stops them in all rollouts",
    promise: "neighbours do not matter",
    sequence: "regions, pause: both raise a value, north goes back",
    functions: replacing<typeof changeOf.revertedByFile>(STEP_BACK, (real) => (...given) => {
      const run = real(...given);
      if (run.revert === undefined) return run;
      const { isLocal: _, ...revert } = run.revert;
      return { ...run, revert };
    }),
  },
  {
    name: "the order of publication says whether a file steps back",
    promise: "no detours",
    sequence: "regions, pause: south releases, north releases a hotfix, wait, north follows",
    functions: replacing<typeof orderOf.compareVersions>(
      "shared/version-order.ts compareVersions",
      () => (one, other) => one.pair[1] - other.pair[1],
    ),
  },
  {
    name: "a file that steps back reverts only its last version",
    promise: "steps back add up",
    sequence: "regions, pause: north releases, wait, north releases, wait, fleet pause, north goes back two",
    functions: replacing<typeof changeOf.revertedByFile>(STEP_BACK, (real) => (...given) => ({
      ...real(...given),
      alsoReverted: [],
    })),
  },
  {
    name: "a late site gets a version whose `from` it does not meet",
    promise: 5,
    sequence: "regions, pause: n3 leaves, north releases, wait, north releases with from, n3 returns",
    functions: replacing<typeof stepOf.waitForStep>("hub/rollout/desired/steps.ts waitForStep", () => () => null),
  },
  {
    name: "a renamed file inherits nothing",
    promise: "file names do not matter",
    sequence: "regions, pause: north releases, wait, north is renamed, wait, north reverts, n4 opens",
    functions: replacing<typeof successionOf.withSuccession>(
      "hub/rollout/requests/succession.ts withSuccession",
      () => (run) => run,
    ),
  },
];
