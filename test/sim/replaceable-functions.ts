import type { Functions } from "./replace-functions.ts";

/**
 * Functions that the simulation replaces: messages are not really signed, steps are checked, and
 * bugs are planted in the others.
 */
export const REPLACEABLE: Functions = {
  "agent/hold/maintenance-hold.ts": ["remainingMs"],
  "agent/hub-link/report.ts": ["withProblem"],
  "agent/target/bundle-state.ts": ["giveUp"],
  "agent/target/start-checks.ts": ["firstBlocker"],
  "agent/target/desired-state.ts": ["fromAssignment"],
  "hub/assignments/assignment-sets.ts": ["changedSets"],
  "hub/engine/rollout-changes.ts": ["rolloutChanges"],
  "hub/engine/decide.ts": ["decide"],
  "hub/engine/process-messages.ts": ["processMessages"],
  "hub/rollout/blockers.ts": ["blockers"],
  "hub/rollout/admission.ts": ["admission"],
  "hub/rollout/desired-version.ts": ["desiredVersion"],
  "hub/common/waves/eligibility.ts": ["ineligibleReason"],
  "hub/rollout/sites/evidence.ts": ["hasAcknowledged", "freshUntil"],
  "hub/rollout/gates/passed-gate.ts": ["passedGate"],
  "hub/rollout/gates/wave-gate.ts": ["waveGate", "tooManyFailures"],
  "hub/rollout/apply-verb.ts": ["applyVerb"],
  "hub/rollout/sites/outcome.ts": ["nextProgress"],
  "hub/rollout/pace.ts": ["freeSlots", "recordAssignments"],
  "hub/common/waves/create-plan.ts": ["createPlan"],
  "hub/rollout/gates/ready-gate.ts": ["readyGate"],
  "hub/rollout/file-change.ts": ["whyNoRun", "goesUp"],
  "hub/rollout/sites/readiness.ts": ["readiness", "isReady"],
  "hub/rollout/step.ts": ["step"],
  "hub/rollout/verb-rules.ts": ["refusalReason"],
  "hub/rollout/approvals.ts": ["missingApproval"],
  "hub/rollout/sites/site-next-check.ts": ["nextSiteCheck"],
  "hub/rollout/windows.ts": ["windowsAt"],
  "hub/views/dependency-states.ts": ["dependencyStates"],
  "hub/views/site-condition.ts": ["conditionContext"],
  "shared/crypto/signed-message.ts": ["encodeFrame", "openFrame", "openFrameInBackground", "parseWireKey"],
  "shared/messages/report.ts": ["isReportOf"],
  "shared/user-roles.ts": ["isPermitted"],
  "shared/verify/assignment.ts": ["verifyAssignment"],
};
