import { VERBS } from "../../shared/run-verbs.ts";

const COMMANDS_WITH_A_RUN = ["status", "watch", ...Object.keys(VERBS)];
const ADDED_TO_RUNS = [
  "keepsPause",
  "heldBy",
  "keepsContent",
  "revertsTo",
  "rollback",
  "wasReverted",
  "allowsNoRollback",
  "keeping",
  "byDrive",
  "running",
  "isPartial",
  "revertedValues",
  "versionWasReverted",
  "isEmergency",
  "stateId",
  "ended",
  "isFast",
  "change",
];

/**
 * Scripts may read the columns of `-o csv` by their position. This table lists the fields that each
 * command has gained later, and their columns follow all others. Add new fields at the end.
 */
export const ADDED_COLUMNS: Readonly<Record<string, readonly string[]>> = {
  "rollout ls": ["bundle", "after", "isWaiting", "waiting", "course", "ignoredLane"],
  ...Object.fromEntries(COMMANDS_WITH_A_RUN.map((name) => [`rollout ${name}`, ADDED_TO_RUNS])),
  "fleet resume": ["ended"],
  revert: ["stateId"],
  "site show": ["completeSince"],
};
