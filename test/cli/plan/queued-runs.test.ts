/** Two rollouts never update a bundle at a site at the same time, and a plan must say so. */
import { expect, onTestFinished, test } from "vitest";
import { RunPreview } from "../../../cli/plan/describe/run-preview.ts";
import type { FleetState } from "../../../cli/plan/fleet-state.ts";
import { PlanWriter } from "../../../cli/plan/plan.ts";
import { exportFleet } from "../../../hub/views/fleet/fleet-export.ts";
import { openRolloutFile } from "../../../shared/repository/open-rollout-file.ts";
import { hubWithSites } from "../../hub/engine/hub-lab.ts";
import { ROOT } from "../../sim/merges/repository.ts";
import { signedBundle } from "../../support/fleet.ts";

function rollout(name: string, settings: string) {
  const file = `rollouts/${name}.yaml`;
  const text = `kind: Rollout/v1\nbundle: pos\nversion: 1.0.0\n${settings}\n`;
  return { name, file, text, ...openRolloutFile(Buffer.from(text), file) };
}

test("the plan of a rollout for a test site names the run that it waits for, and its end", async () => {
  const lab = await hubWithSites([{ ring: "lab", env: "prod" }, { ring: "shop", env: "prod" }, { ring: "office" }]);
  onTestFinished(() => lab.end());
  const production = rollout("pos", "sites: { env: prod }\nwaves: [{ name: all, soak: 5h }]");
  lab.deploy(production.text);
  await lab.pass(10);
  const planFor = (ring: string, others = [production]): string => {
    const draft = rollout("dev", `sites: { ring: ${ring} }\nwaves: []\nexclusive: true`);
    const hub = { rollouts: [], runs: [], fleet: exportFleet(lab.hub.read()) };
    const known = { now: lab.clock.now(), root: ROOT, records: new Map(), changed: new Set(), hub };
    const preview = new RunPreview({ ...known, rollouts: [...others, draft] } as unknown as FleetState);
    const manifest = JSON.parse(Buffer.from(signedBundle({ seq: 2 }).document.body).toString());
    return preview.describe(new PlanWriter(), draft, { manifest, digest: "2".repeat(64) }, []);
  };
  expect(planFor("lab")).toMatch(
    /^dev: 1 site, after the run pos-1, which updates the same sites\. .*run ends at 13:00 at the earliest$/,
  );
  expect(planFor("office")).toBe("dev: 1 site, at once");
  // The run of a deleted file leaves its sites to the new one.
  expect(planFor("lab", [])).toBe("dev: 1 site, at once");
  await lab.hub.act({ run: "pos-1", verb: "pause", who: "ada", reason: "doubts" });
  expect(planFor("lab")).toMatch(/after the run pos-1, .*the time of its end is not known/);
});
