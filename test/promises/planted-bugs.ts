import type * as stateOf from "../../agent/target/bundle-state.ts";
import type * as desiredOf from "../../agent/target/desired-state.ts";
import type * as blockedOf from "../../hub/fleet/blocked.ts";
import type * as commitOf from "../../hub/fleet/commits.ts";
import type * as fleetPauseOf from "../../hub/rollout/fleet-pause.ts";
import type * as nextOf from "../../hub/rollout/next-run.ts";
import type * as promotionOf from "../../hub/rollout/promotions.ts";
import type * as rollbackOf from "../../hub/rollout/rollback.ts";
import type * as directionOf from "../../hub/rollout/sites/direction.ts";
import type * as reassignOf from "../../hub/rollout/sites/reassign.ts";
import type * as returnOf from "../../hub/rollout/sites/site-return.ts";
import type * as verbOf from "../../hub/rollout/verb-rules.ts";
import type * as historyOf from "../../hub/rollout/version-history.ts";
import type * as conditionOf from "../../hub/views/site-condition.ts";
import type * as suspensionOf from "../../shared/messages/suspension.ts";

/** A cause that once broke a promise, put back into the product. The oracle must notice it. */
export interface PlantedBug {
  name: string;
  promise: number;
  /** It keeps all promises without the bug. */
  sequence: string;
  /** By `module function`. */
  functions: Readonly<Record<string, (real: never) => unknown>>;
}

function replacing<F>(key: string, by: (real: F) => F): PlantedBug["functions"] {
  return { [key]: by };
}

const START = "hub/rollout/next-run.ts startNextRun";

export const PLANTED_BUGS: readonly PlantedBug[] = [
  {
    name: "hub and agent do not look at suspensions",
    promise: 4,
    sequence: "half way, pause: suspend canary, revert",
    functions: replacing<typeof suspensionOf.suspensionsOf>(
      "shared/messages/suspension.ts suspensionsOf",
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
    functions: replacing<typeof returnOf.withReturn>(
      "hub/rollout/sites/site-return.ts withReturn",
      (real) => (run, rollback, before, member, now) =>
        run.phase.kind === "reverting" && run.phase.since === now ? real(run, rollback, before, member, now) : before,
    ),
  },
  {
    name: "a fix ends the rollback",
    promise: 1,
    sequence: "completed, pause: revert, release, pause",
    functions: replacing<typeof rollbackOf.supersededPhase>(
      "hub/rollout/rollback.ts supersededPhase",
      () => (_, next, at) => ({
        kind: "superseded",
        by: next.id,
        at,
      }),
    ),
  },
  {
    name: "a run does not know which sites had its version before",
    promise: 1,
    sequence: "completed, revertAll: sites return, widen",
    functions: replacing<typeof nextOf.startNextRun>(START, (real) => (...given) => {
      const run = real(...given);
      return { ...run, plan: { ...run.plan, had: {} } };
    }),
  },
  {
    name: "the hub does not know of phases with noReturn",
    promise: 1,
    sequence: "completed, revertAll: release bad with noReturn",
    functions: replacing<typeof nextOf.startNextRun>(START, (real) => (order, ...more) => {
      const { noReturn: _, ...target } = order.target;
      return real({ ...order, target }, ...more);
    }),
  },
  {
    name: "a run looks only at the run before to see whether sites go down",
    promise: 2,
    sequence: "completed, pause: git revert, comment",
    functions: replacing<typeof nextOf.startNextRun>(START, (real) => (order, ...more) => {
      const run = real(order, ...more);
      return order.isLower ? run : { ...run, highest: run.target.pair };
    }),
  },
  {
    name: "a downgrade is allowed only where a report shows the higher version",
    promise: 5,
    sequence: "half way, pause: git revert",
    functions: replacing<typeof directionOf.needsBack>(
      "hub/rollout/sites/direction.ts needsBack",
      (real) => (run, member) => real({ ...run, highest: run.target.pair }, member),
    ),
  },
  {
    name: "each lower version in the file is a rollback, also one that was reverted",
    promise: 3,
    sequence: "completed, pause: sites return, release, revert, release, git revert",
    functions: {
      ...replacing<typeof historyOf.versionHistory>(
        "hub/rollout/version-history.ts versionHistory",
        (real) =>
          (...given) => ({
            ...real(...given),
            stopped: new Map(),
          }),
      ),
      ...replacing<typeof nextOf.startNextRun>(START, (real) => (order, ...more) => ({
        ...real(order, ...more),
        back: order.isLower,
      })),
    },
  },
  {
    name: "a staging that has completed counts for ever",
    promise: 3,
    sequence: "completed, pause: sites return, stage, git revert staging",
    functions: replacing<typeof promotionOf.promotionInputs>(
      "hub/rollout/promotions.ts promotionInputs",
      (real) => (run, all) => real(run, all).filter((input) => input.kind !== "promoted" || input.at !== null),
    ),
  },
  {
    name: "a new run begins without the pause of the last one",
    promise: 4,
    sequence: "completed, pause: release, pause, comment",
    functions: replacing<typeof nextOf.inheritedPause>("hub/rollout/next-run.ts inheritedPause", () => () => null),
  },
  {
    name: "the pause of the fleet leaves out completed runs",
    promise: 4,
    sequence: "completed, pause: fleet pause",
    functions: replacing<typeof fleetPauseOf.isPausedWithFleet>(
      "hub/rollout/fleet-pause.ts isPausedWithFleet",
      () => () => false,
    ),
  },
  {
    name: "commands for one site do not look at pauses",
    promise: 4,
    sequence: "failed, pause: site retry",
    functions: replacing<typeof reassignOf.reassignOnRequest>(
      "hub/rollout/sites/reassign.ts reassignOnRequest",
      (real) => (member, verb, runs) => real(member, verb, runs, { isFleetPaused: false, runs: [] }),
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
      "hub/rollout/verb-rules.ts canRetry",
      (real) => (progress) => progress.retriedAt === undefined && real(progress),
    ),
  },
  {
    name: "the hub does not read why a site waits",
    promise: 5,
    sequence: "completed, revertAll: release with delay",
    functions: replacing<typeof blockedOf.obstacleOf>("hub/fleet/blocked.ts obstacleOf", () => () => null),
  },
  {
    name: "a plan does not look at the scope",
    promise: 5,
    sequence: "completed, revertAll: release with scope",
    functions: replacing<typeof nextOf.startNextRun>(START, (real) => (order, ...more) => {
      const { scope: _, ...target } = order.target;
      return real({ ...order, target }, ...more);
    }),
  },
  {
    name: "a failure with an older record counts for the newer one",
    promise: 6,
    sequence: "failed, pause: repair, new record, retry",
    functions: replacing<typeof conditionOf.siteCondition>(
      "hub/views/site-condition.ts siteCondition",
      (real) => (member, context) => {
        const [item] = member.site.report?.body.items ?? [];
        const found = real(member, context);
        return item !== undefined && item.failed?.digest === item.digest ? { ...found, condition: "failed" } : found;
      },
    ),
  },
];
