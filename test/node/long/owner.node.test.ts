import { join } from "node:path";
import { expect, test } from "vitest";
import { pushAgent } from "../agent-image.ts";
import { useShop } from "../shop.ts";
import { eventually } from "../wait.ts";
import { webApp } from "../web-app.ts";

/** Follows docs/sites/customers.md at a site whose owner decides. The tests build on each other. */

const shop = useShop();
const { node, fleet, registry } = shop;
const OWNER = "owner: { approve: true }\n";
const kubectl = (...args: string[]) => node.kubectl("-n", "skerry-system", ...args);
const inPod = (...args: string[]) =>
  kubectl("exec", "svc/skerry-agent", "--", "skerry-agent", ...args, "--config", "/etc/skerry/agent.yaml");
const install = (joinFile: string) =>
  shop.skerryAgent("install", "--join", joinFile, "--image", shop.agentImage, "--within", "10m");

async function releaseTill(version: string): Promise<void> {
  const script = `mkdir -p /www; echo ${version} >/www/index.html; exec httpd -f -p 8080 -h /www`;
  const manifests = webApp("till", await registry.pushApp(`till:${version}`, { script }));
  await fleet.release("app-till", version, manifests, { bundle: { repair: { sites: {}, restart: true } } });
}

async function untilWaits(bundle: string, version: string): Promise<void> {
  const waiting = [{ bundle, version, waitsFor: "approval", dryRun: { problem: null } }];
  await eventually(async () => expect(await shop.status()).toMatchObject({ waiting }));
}

test("settings in the ConfigMap survive `install`, and keep back a version and a restart", async () => {
  await releaseTill("1.0.0");
  await shop.untilBundle("app-till", { state: "committed" });
  const config = await kubectl("get", "configmap/skerry-agent", "-o=jsonpath={.data.agent\\.yaml}");
  const patch = JSON.stringify({ data: { "agent.yaml": `${config}\n${OWNER}` } });
  await kubectl("patch", "configmap/skerry-agent", "--patch", patch);
  await install(fleet.joinFile);
  await kubectl("rollout", "restart", "deployment/skerry-agent");
  await eventually(async () => expect(await fleet.skerry("site", "show", "s-1")).toContain("approves each update"));

  await releaseTill("1.1.0");
  await untilWaits("app-till", "1.1.0");
  await inPod("hold", "--reason", "production");
  await inPod("approve", "app-till@1.1.0", "--who", "Grace");
  await expect(fleet.skerry("site", "restart", "s-1", "till", "--reason", "a test")).rejects.toThrow("on hold");
  await shop.untilAnswers("till", "1.0.0");
  await inPod("release");
  await shop.untilAnswers("till", "1.1.0");
  await shop.untilBundle("app-till", { version: "1.1.0", state: "committed" });
});

test("an upgrade of the agent waits too, and the new agent has the settings", async () => {
  await fleet.releaseAgent("9.0.0", await pushAgent(registry, "9.0.0", { version: "9.0.0" }));
  await untilWaits("agent", "9.0.0");
  expect(await kubectl("get", "deployments", "-o=name")).toBe("deployment.apps/skerry-agent\n");
  await inPod("approve", "agent@9.0.0", "--who", "Grace");
  await eventually(async () => expect(await shop.status()).toMatchObject({ agent: "9.0.0", owner: { approve: true } }));
});

test("a join file brings the settings to a replaced machine, which installs without an approval", async () => {
  await shop.skerryAgent("uninstall");
  await node.kubectl("delete", "namespace", "shop");
  fleet.put("../owner.yaml", `sources: [{ mirror: hub }]\n${OWNER}`);
  await fleet.skerry("join", "create", "s-1", "--agent", "../owner.yaml");
  await install(join(fleet.folder, "joins/s-1/s-1.yaml"));
  await eventually(() => fleet.skerry("site", "replace", "s-1", "--key", fleet.key("site")));
  await shop.untilAnswers("till", "1.1.0");
  // No agent answers while the new machine upgrades its agent.
  await eventually(async () => expect(await shop.status()).toMatchObject({ owner: { approve: true } }));
});
