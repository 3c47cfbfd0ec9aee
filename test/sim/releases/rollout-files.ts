import { load } from "js-yaml";
import { rolloutYaml } from "../../../cli/features/import/convert/rollout.ts";
import { firstRolloutYaml } from "../../../cli/plan/versions/rollout-text.ts";

/** These are the rollout files that `skerry release` and `skerry import` write. */
export const FILES = {
  generated: load(firstRolloutYaml("pos", "1.0.0")) as object,
  fast: load(`${firstRolloutYaml("pos", "1.0.0")}lane: fast\n`) as object,
  imported: load(rolloutYaml("pos", {}, undefined)) as object,
};
