import { afterEach, expect, test } from "vitest";
import { recentDelivery } from "../../../hub/views/bundles/bundle-details.ts";
import { type HubLab, hubWithSites, rollout } from "./hub-lab.ts";

let lab: HubLab;
afterEach(() => lab.end());

test("the hub remembers how each run went, also when newer runs have superseded it", async () => {
  lab = await hubWithSites();
  lab.publish(2);
  const author = { name: "Ada", email: "ada@example.com", at: lab.clock.now() - 60_000 };
  for (const version of ["1.0.0", "1.1.0"]) {
    lab.repository.changed.set("rollouts/pos.yaml", { ...author, commit: version });
    lab.deploy(rollout(version));
    await lab.pass(60);
  }
  await lab.hub.act({ run: "pos-2", verb: "revert", who: "ada", reason: "the tills are slow" });
  await lab.pass(30);
  const runs = [lab.run("pos-1").run, lab.run("pos-2").run];
  expect(runs.map(({ phase }) => phase.kind)).toEqual(["superseded", "reverted"]);
  const delivery = recentDelivery("pos", lab.hub.read());
  expect(delivery).toMatchObject({ deployments: 2, failureRatio: 1 / 2 });
  expect(delivery.leadTimeMs).toBeGreaterThan(60_000);
  expect(delivery.restoreTimeMs).toBeLessThan(30_000);
});
