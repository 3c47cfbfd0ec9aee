import type { BuiltBundle } from "../build/build-bundle.ts";
import { NO_FACTS } from "./check-facts.ts";
import { checkVersion } from "./check-version.ts";
import type { CheckResult } from "./version-to-check.ts";

/** Runs the checks that need no fleet. The caller has shown the warnings of the build already. */
export function checkFolder(built: BuiltBundle): Pick<CheckResult, "refusals" | "warnings"> {
  return checkVersion(
    {
      after: built,
      isPublished: false,
      folder: null,
      acceptance: built.acceptance,
      mayBeSkipped: false,
      rollouts: [],
      otherRollouts: [],
      history: { head: null, versions: [], archived: [] },
      baseline: {
        named: null,
        stable: null,
        isStableProven: false,
        others: [],
        stops: [],
        earlierStops: [],
        isKnownGood: false,
      },
      records: [],
      fleet: null,
      runs: [],
    },
    { ...NO_FACTS, ofTools: { harms: built.harms } },
  );
}
