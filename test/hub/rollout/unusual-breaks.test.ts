/** In a wave that needs all its sites, an unusual break of the bundle restarts the soak. */
import { expect, it } from "vitest";
import { unusualBreaks } from "../../../hub/rollout/facts/unusual-break.ts";
import type { Run } from "../../../hub/rollout/model/run.ts";
import { ago, DAY, gateInput, HOUR, NOW, type SiteFacts, type Trouble, updated } from "./gate-input.ts";

const BREAK: Trouble = ["bundle pos", 60, 50];

function breaksAt(site: SiteFacts, run: Partial<Run> = {}): ReturnType<typeof unusualBreaks> {
  const input = gateInput({ a: site }, { run });
  return unusualBreaks(input.run, input.fleet, NOW);
}

it("a break since the update counts from its end", () => {
  expect(breaksAt(updated([BREAK]))).toEqual([{ site: "a", endedAt: ago(50) }]);
});

it.each<[string, SiteFacts]>([
  ["had no break", updated()],
  ["had its break before the update", updated([["bundle pos", 5 * HOUR, 4 * HOUR]])],
  ["had more downtime in the week before", updated([["bundle pos", 2 * DAY, 2 * DAY - HOUR], BREAK])],
  ["is unhealthy or offline now, which holds the wave anyway", updated([BREAK], { outcome: "offline" })],
  ["already had the version when the run began", { trouble: [BREAK], progress: { outcome: "succeeded" } }],
])("nothing counts at a site that %s", (_title, site) => {
  expect(breaksAt(site)).toEqual([]);
});

it("nothing counts before the first wave has opened", () => {
  expect(breaksAt(updated([BREAK]), { stage: { kind: "planned" } })).toEqual([]);
});
