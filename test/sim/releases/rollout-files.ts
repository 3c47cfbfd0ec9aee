import { readFileSync } from "node:fs";
import { load } from "js-yaml";
import { firstRolloutYaml } from "../../../cli/release/first-files.ts";

const GUIDE = new URL("../../../docs/operate/safe-release.md", import.meta.url);

/**
 * Returns the rollout file of the guide, or the one that `skerry release` writes, for so many
 * sites.
 */
export const FILES = {
  recommended: (sites: number): object => {
    const text = /```yaml\n(.*?)```/s.exec(readFileSync(GUIDE, "utf8"))?.[1] ?? "";
    // The guide says what to do if the first waves already have a quarter of the fleet.
    const file = load(sites < 20 ? text.replace("upTo:", "take:") : text) as object;
    // The guide says to let 2 % of a larger fleet update at once.
    return sites > 500 ? { ...file, pace: { concurrent: Math.ceil(sites / 50) } } : file;
  },
  generated: (sites: number): object => load(firstRolloutYaml("pos", "1.0.0", { sites })) as object,
};
