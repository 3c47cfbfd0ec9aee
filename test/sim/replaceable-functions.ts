import type { Functions } from "./replace-functions.ts";

/**
 * Functions that the simulation replaces: messages are not really signed, steps are checked, and
 * bugs are planted in the others.
 */
export const REPLACEABLE: Functions = {
  "agent/features/hold/maintenance-hold.ts": ["remainingMs"],
  "agent/hub-link/report.ts": ["withProblem"],
  "agent/target/bundle-state.ts": ["giveUp"],
  "agent/target/start-checks.ts": ["firstBlocker"],
  "agent/target/desired-state.ts": ["fromAssignment"],
  "hub/assignments/assignment-sets.ts": ["changedSets"],
  "hub/engine/rollout-changes.ts": ["rolloutChanges"],
  "hub/engine/decide.ts": ["decide"],
  "hub/engine/process-messages.ts": ["processMessages"],
  "hub/rollout/facts/blockers.ts": ["blockers"],
  "hub/rollout/desired/admission.ts": ["admission"],
  "hub/rollout/desired/desired-version.ts": ["desiredVersion"],
  "shared/waves/eligibility.ts": ["ineligibleReason"],
  "hub/rollout/facts/evidence.ts": ["hasAcknowledged", "freshUntil"],
  "hub/rollout/gates/passed-gate.ts": ["brokenGate"],
  "hub/rollout/gates/trouble-gate.ts": ["troubleGate"],
  "hub/rollout/gates/wave-gate.ts": ["waveGate", "failureGate"],
  "hub/rollout/requests/apply-verb.ts": ["applyVerb"],
  "hub/rollout/progress/outcome.ts": ["nextProgress"],
  "hub/rollout/desired/pace.ts": ["freeSlots", "recordAssignments"],
  "shared/waves/create-plan.ts": ["createPlan"],
  "hub/rollout/gates/ready-gate.ts": ["readyGate"],
  "hub/rollout/requests/file-change.ts": ["whyNoRun", "goesUp"],
  "hub/rollout/facts/dry-run.ts": ["isReady"],
  "hub/rollout/progress/readiness.ts": ["readiness"],
  "hub/rollout/step.ts": ["step"],
  "hub/rollout/requests/verb-rules.ts": ["refusalReason"],
  "hub/rollout/requests/approvals.ts": ["missingApproval"],
  "hub/rollout/progress/site-next-check.ts": ["nextSiteCheck"],
  "hub/rollout/facts/windows.ts": ["windowsAt"],
  "hub/views/dependencies/dependency-states.ts": ["dependencyStates"],
  "hub/views/findings/detector.ts": ["fleetContext"],
  "shared/crypto/signed-message.ts": ["encodeFrame", "openFrame", "openFrameInBackground", "parseWireKey"],
  "shared/contract/messages/report.ts": ["isReportOf"],
  "shared/user-roles.ts": ["isPermitted"],
  "shared/verify/assignment.ts": ["verifyAssignment"],
};
