import type { Functions } from "./replace-functions.ts";

/**
 * Functions that the simulation replaces: messages are not really signed, steps are checked, and
 * bugs are planted in the others.
 */
export const REPLACEABLE: Functions = {
  "agent/hold/maintenance-hold.ts": ["remainingMs"],
  "agent/hub-link/report.ts": ["withProblem"],
  "agent/target/bundle-state.ts": ["startUpdate"],
  "agent/target/start-checks.ts": ["firstBlocker"],
  "agent/target/desired-state.ts": ["fromAssignment"],
  "hub/assignments/assignment-sets.ts": ["changedSets"],
  "hub/engine/rollout-changes.ts": ["rolloutChanges"],
  "hub/engine/decide.ts": ["decide"],
  "hub/engine/process-messages.ts": ["processMessages"],
  "hub/rollout/gates/start-gate.ts": ["startBlocker"],
  "hub/rollout/effects.ts": ["effectsAt"],
  "hub/common/waves/eligibility.ts": ["ineligibleReason"],
  "hub/rollout/sites/evidence.ts": ["hasAcknowledged", "freshUntil"],
  "hub/rollout/gates/wave-gate.ts": ["waveGate", "tooManyFailures"],
  "hub/rollout/apply-input.ts": ["applyInput"],
  "hub/rollout/sites/outcome.ts": ["isAssigning", "nextProgress", "targetFor"],
  "hub/rollout/pace.ts": ["freeSlots", "recordAssignments"],
  "hub/common/waves/create-plan.ts": ["createPlan"],
  "hub/rollout/gates/ready-gate.ts": ["readyGate"],
  "hub/rollout/run-order.ts": ["orderInputs"],
  "hub/rollout/sites/readiness.ts": ["readiness"],
  "hub/rollout/step.ts": ["step"],
  "hub/rollout/verb-rules.ts": ["approvalsFor", "refusalReason"],
  "hub/rollout/sites/site-next-check.ts": ["nextSiteCheck"],
  "hub/rollout/windows.ts": ["windowsAt"],
  "hub/views/hub-problems.ts": ["hubProblems"],
  "hub/views/site-condition.ts": ["conditionContext"],
  "shared/crypto/signed-message.ts": ["encodeFrame", "openFrame", "openFrameInBackground", "parseWireKey"],
  "shared/messages/report.ts": ["isReportOf"],
  "shared/user-roles.ts": ["isPermitted"],
  "shared/verify/assignment.ts": ["verifyAssignment"],
};
