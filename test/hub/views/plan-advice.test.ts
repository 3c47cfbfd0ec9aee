import { expect, onTestFinished, test } from "vitest";
import { fleetView } from "../../../hub/views/fleet/fleet-view.ts";
import { allFindings, cardsOf } from "../../../shared/findings/cards.ts";
import { hubWithSites, rollout } from "../engine/hub-lab.ts";
import { statusAtHub } from "./shown.ts";

test("after a Plan has failed, the advice restarts its controller, and names no forbidden revert", async () => {
  const lab = await hubWithSites([{ ring: "lab" }, { ring: "shop" }]);
  onTestFinished(() => lab.end());
  lab.deploy(rollout("1.0.0"));
  await lab.pass(30);
  lab.publish(2, undefined, {
    floor: [1, 2],
    phases: [{ name: "account", objects: { kind: "ConfigMap" }, noReturn: true }],
  });
  lab.site("s-1").sick.add("1.1.0");
  lab.deploy(rollout("1.1.0"));
  await lab.pass(30);
  expect(fleetView(lab.hub.read()).runs.at(-1)?.next).toMatch(/^Release a fix, because the bundle allows no rollback/);
  expect(JSON.stringify(statusAtHub(lab.hub.read()))).not.toMatch(/(rollout|skerry) revert/);

  const site = lab.site("s-1");
  const say = site.say.bind(site);
  const plan = "upgrade.cattle.io/v1 Plan system-upgrade/os-patch";
  site.say = (topic, body, ...rest) => {
    const text = JSON.stringify(body).replace('"code":"unhealthy"', `$&,"unhealthy":"${plan}"`);
    return say(topic, JSON.parse(text), ...rest);
  };
  await site.report();
  await lab.pass(2);
  const fleet = fleetView(lab.hub.read());
  const [card] = cardsOf(allFindings({ ...fleet, findings: [] }), fleet, null);
  expect(card?.next).toContain("`skerry site restart s-1 system-upgrade-controller --reason TEXT`");
});
