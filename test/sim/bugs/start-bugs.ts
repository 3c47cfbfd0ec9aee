import type * as changesOf from "../../../hub/engine/rollout-changes.ts";
import type * as blockerOf from "../../../hub/rollout/facts/blockers.ts";
import type * as dryRun from "../../../hub/rollout/facts/dry-run.ts";
import type * as windowOf from "../../../hub/rollout/facts/windows.ts";
import type * as prepareOf from "../../../hub/rollout/gates/ready-gate.ts";
import type * as outcome from "../../../hub/rollout/progress/outcome.ts";
import type * as ready from "../../../hub/rollout/progress/readiness.ts";
import type * as verbs from "../../../hub/rollout/requests/apply-verb.ts";
import type * as approvalOf from "../../../hub/rollout/requests/approvals.ts";
import type * as fileOf from "../../../hub/rollout/requests/file-change.ts";
import type * as verbOf from "../../../hub/rollout/requests/verb-rules.ts";
import type * as reportOf from "../../../shared/contract/messages/report.ts";
import type * as userRoles from "../../../shared/user-roles.ts";
import { AT_ONCE, WITH_WINDOWS } from "../people/rollout-files.ts";
import type { PlantedBug } from "./planted-bugs.ts";

const WITH_APPROVALS = {
  waves: [
    { name: "canary", take: 1, approve: 1 },
    { name: "rest", approve: 1 },
  ],
};

/** Bugs in what else a run waits for: files, people, other runs, windows. */
export const START_BUGS: readonly PlantedBug[] = [
  {
    name: "any edit of the file starts an aborted version again",
    breaks: ["again"],
    functions: {
      "hub/rollout/requests/file-change.ts goesUp": (): typeof fileOf.goesUp => () => true,
    },
  },
  {
    name: "a wave opens with one approval too few",
    breaks: ["approved"],
    rollout: WITH_APPROVALS,
    functions: {
      "hub/rollout/requests/approvals.ts missingApproval":
        (real: typeof approvalOf.missingApproval): typeof approvalOf.missingApproval =>
        (run, opens) => {
          const missing = real(run, opens);
          return missing !== null && missing.given.length + 1 < missing.needed ? missing : null;
        },
    },
  },
  {
    name: "the person who started a run may approve it",
    breaks: ["approved"],
    often: ["approve"],
    rollout: WITH_APPROVALS,
    functions: {
      "hub/rollout/requests/verb-rules.ts refusalReason":
        (real: typeof verbOf.refusalReason): typeof verbOf.refusalReason =>
        (run, act, blockers) => {
          const { startedBy: _, ...rest } = run;
          return real(act.verb === "approve" ? rest : run, act, blockers);
        },
    },
  },
  {
    name: "every role may approve",
    breaks: ["approved"],
    rollout: WITH_APPROVALS,
    functions: { "shared/user-roles.ts isPermitted": (): typeof userRoles.isPermitted => () => true },
  },
  {
    name: "rollouts do not wait for others in `after`",
    breaks: ["after"],
    functions: {
      "hub/rollout/facts/blockers.ts blockers":
        (real: typeof blockerOf.blockers): typeof blockerOf.blockers =>
        (run, facts) =>
          real({ ...run, spec: { ...run.spec, after: [] } }, facts),
    },
  },
  {
    name: "rollouts do not wait for the soak in `after`",
    breaks: ["after"],
    rollout: AT_ONCE,
    functions: {
      "hub/rollout/facts/blockers.ts blockers":
        (real: typeof blockerOf.blockers): typeof blockerOf.blockers =>
        ({ spec, ...run }, facts) =>
          real({ ...run, spec: { ...spec, after: spec.after?.map(({ rollout }) => ({ rollout })) } }, facts),
    },
  },
  {
    name: "rollouts with common sites do not wait for each other",
    breaks: ["apart"],
    functions: {
      "hub/rollout/facts/blockers.ts blockers":
        (real: typeof blockerOf.blockers): typeof blockerOf.blockers =>
        (run, facts) =>
          real(run, { ...facts, runs: [] }),
    },
  },
  {
    name: "windows are ignored",
    breaks: ["window"],
    rollout: WITH_WINDOWS,
    functions: {
      "hub/rollout/facts/windows.ts windowsAt":
        (real: typeof windowOf.windowsAt): typeof windowOf.windowsAt =>
        (_, ...rest) =>
          real(undefined, ...rest),
    },
  },
  {
    name: "windows use the wrong time zone",
    breaks: ["window"],
    rollout: WITH_WINDOWS,
    functions: {
      "hub/rollout/facts/windows.ts windowsAt":
        (real: typeof windowOf.windowsAt): typeof windowOf.windowsAt =>
        (windows, ...rest) =>
          real(
            windows?.map((window) => (window.zone === "site" ? { ...window, zone: "Asia/Kolkata" } : window)),
            ...rest,
          ),
    },
  },
  {
    name: "a site counts as healthy while it verifies",
    breaks: ["evidence"],
    functions: {
      "hub/rollout/progress/outcome.ts nextProgress":
        (real: typeof outcome.nextProgress): typeof outcome.nextProgress =>
        (...args) => {
          const after = real(...args);
          return after.outcome === "verifying" ? { ...after, outcome: "succeeded", dueAt: null } : after;
        },
    },
  },
  {
    name: "reports with other values count",
    breaks: ["evidence", "gate", "stopped"],
    functions: {
      "shared/contract/messages/report.ts isReportOf":
        (real: typeof reportOf.isReportOf): typeof reportOf.isReportOf =>
        (item, state) =>
          real(item, { ...state, values: item.values }),
    },
  },
  {
    name: "a skipped site stays in the run",
    breaks: ["told"],
    functions: {
      "hub/rollout/requests/apply-verb.ts applyVerb":
        (real: typeof verbs.applyVerb): typeof verbs.applyVerb =>
        (run, action, ...more) =>
          action.verb === "skip" ? { run, news: null } : real(run, action, ...more),
    },
  },
  {
    name: "a file starts a reverted version again",
    breaks: ["ordered", "again"],
    functions: {
      "hub/rollout/requests/file-change.ts whyNoRun": (): typeof fileOf.whyNoRun => () => null,
      "hub/engine/rollout-changes.ts rolloutChanges":
        (real: typeof changesOf.rolloutChanges): typeof changesOf.rolloutChanges =>
        (followed, past) => {
          const back = new Set(
            [...past.runs].filter(({ phase }) => phase.kind === "reverted").map((run) => run.rollout),
          );
          const seen = new Map([...past.seen].filter(([name]) => !back.has(name)));
          return real(followed, { ...past, seen });
        },
    },
  },
  {
    name: "the first wave does not wait for sites to be ready",
    breaks: ["ready"],
    rollout: { prepare: { ready: "100%" } },
    functions: {
      "hub/rollout/gates/ready-gate.ts readyGate":
        (real: typeof prepareOf.readyGate): typeof prepareOf.readyGate =>
        (run, counts) =>
          real(run, counts).filter(({ kind }) => kind !== "preparing" && kind !== "quorum"),
    },
  },
  {
    name: "sites count as ready without an answer",
    breaks: ["ready"],
    rollout: { prepare: { ready: "100%" } },
    functions: {
      "hub/rollout/facts/dry-run.ts isReady": (): typeof dryRun.isReady => () => true,
      "hub/rollout/progress/readiness.ts readiness": (): typeof ready.readiness => () => ({
        outcome: "ready",
        code: null,
      }),
    },
  },
];
