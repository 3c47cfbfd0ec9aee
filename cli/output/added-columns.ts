import { VERBS } from "../../shared/run-verbs.ts";

const COMMANDS_WITH_A_RUN = ["status", "watch", ...Object.keys(VERBS)];

/**
 * Scripts may read the columns of `-o csv` by their position. This table lists the fields that each
 * command has gained later, and their columns follow all others. Add new fields at the end.
 */
export const ADDED_COLUMNS: Readonly<Record<string, readonly string[]>> = {
  "rollout ls": ["bundle", "after"],
  ...Object.fromEntries(
    COMMANDS_WITH_A_RUN.map((name) => [`rollout ${name}`, ["keepsPause", "heldBy", "keepsContent", "revertsTo"]]),
  ),
  "site show": ["completeSince"],
};
