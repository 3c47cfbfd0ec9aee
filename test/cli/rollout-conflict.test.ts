import { expect, onTestFinished, test } from "vitest";
import { HubLab } from "../hub/engine/hub-lab.ts";
import { deploy, operator } from "./daily-fleet.ts";

test("a conflict with another bundle ends a watch with 1 and needs a person, until it is over", async () => {
  const lab = new HubLab();
  const site = lab.addSite("s-1", {});
  site.conflict = { message: "v1 Service shop/till belongs to bundle till, so pos cannot have it", isTemporary: false };
  lab.publish(1);
  await lab.start();
  await site.hello();
  deploy(lab, "1.0.0", "1f0c9a7", "  - { name: all }");
  await lab.pass(20);
  const { skerry, end } = await operator(lab);
  onTestFinished(end);

  expect(await skerry("rollout", "watch", "pos")).toMatchObject({ code: 1 });
  expect((await skerry("fleet", "status")).out.join("\n")).toMatch(
    /✗ pos 1\.0\.0 conflicts with another bundle.*\n.*s-1.*\n.*: s-1\n.*belongs to another bundle\n.*The run then goes on by itself/,
  );

  site.conflict = null;
  await site.report();
  await lab.pass(20);
  expect(await skerry("rollout", "watch", "pos")).toMatchObject({ code: 0 });
});
