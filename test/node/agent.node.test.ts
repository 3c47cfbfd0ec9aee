import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { CRASH_WHEN_ACTING } from "../lab/demo/agent-version.ts";
import { PREVIOUS_RELEASE } from "../lab/released/stored-fleet.ts";
import { builtRelease } from "../support/released-programs.ts";
import { pushAgent } from "./agent-image.ts";
import { useShop } from "./shop.ts";
import { eventually } from "./wait.ts";
import { webApp } from "./web-app.ts";

const shop = useShop();
const { node, fleet, registry } = shop;

const kubectl = (args: string) => node.kubectl("--namespace=skerry-system", ...args.split(" "));
const install = (image: string) => shop.skerryAgent("install", "--join", fleet.joinFile, "--image", image);
const agentPods = async () =>
  (await shop.pods("app=skerry-agent", "skerry-system")).map(({ metadata }) => metadata.name);
const untilOnly = (deployment: string) =>
  eventually(async () => expect((await agentPods()).join()).toMatch(new RegExp(`^${deployment}-\\w+-\\w+$`)));

function pushCrashing(version: string): Promise<string> {
  const edit = (app: string) => {
    const file = join(app, "dist/skerry-agent.js");
    writeFileSync(file, readFileSync(file, "utf8").replace("\n", `\n${CRASH_WHEN_ACTING}\n`));
  };
  return pushAgent(registry, version, { version, edit });
}

test("`install` with a wrong image leaves a working agent, and says why", async () => {
  const before = await agentPods();
  const crashing = await pushCrashing("9.0.0");
  await expect(install(crashing.replace("skerry-agent", "skery-agent"))).rejects.toThrow(/not found.*stays as it is/s);
  await expect(install(await registry.pushApp("till:1"))).rejects.toThrow(/executable file not found/);
  expect(await agentPods()).toEqual(before);

  await expect(install(crashing)).rejects.toThrow(/exit code 7.*up again, with its old image/s);
  await shop.untilConnected();
});

test("the agent finds Services by name, and the hub also while the cluster's DNS is dead", async () => {
  const config = `{ fleet: shops, site: s-1, dataDir: /dev/shm, root: { digest: ${"ab".repeat(32)} }, sources: [{ mirror: hub }], join: { url: "https://kubernetes.default" } }`;
  const doctor = 'echo "$0" >/dev/shm/agent.yaml; skerry-agent doctor --config /dev/shm/agent.yaml; true';
  const findings = await node.kubectl(
    "--namespace=skerry-system",
    "exec",
    "svc/skerry-agent",
    "--",
    "sh",
    "-c",
    doctor,
    config,
  );
  expect(findings).toContain("kubernetes.default is 10.43.0.1");
  // It has connected, too: that server is no hub.
  expect(findings).toMatch(/TLS.*certificate/);

  // The tests below run without DNS, too.
  await node.kubectl("--namespace=kube-system", "delete", "deployment", "coredns", "--cascade=foreground");
  await kubectl("delete pods --selector=app=skerry-agent");
  await shop.untilConnected();
});

test("the old agent takes back from a new one that crashes when it acts", async () => {
  await fleet.releaseAgent("9.0.1", await pushCrashing("9.0.1"));
  const { failed } = await shop.untilBundle("agent", { version: "9.0.1", state: "failed" });
  expect(JSON.stringify(failed)).toMatch(/down for 60 s after it took over.*exit code 7/);
  await untilOnly("skerry-agent");
  await eventually(async () => expect(await fleet.skerry("site", "show", "s-1")).toContain("after it took over"));
  expect(await fleet.skerry("rollout", "status", "agent").catch(String)).toContain("paused");

  await fleet.releaseAgent("9.0.2", await pushAgent(registry, "9.0.2", { version: "9.0.2" }));
  expect(await fleet.skerry("rollout", "watch", "agent", "--version", "9.0.2", "--for", "10m")).toContain("completed");
  await untilOnly("skerry-agent-9-0-2");
});

test("`install` repairs a site that has lost its agent, and an agent of the last release hands over", async () => {
  await kubectl("delete serviceaccount/skerry-agent configmap/skerry-agent secret/skerry-join service/skerry-agent");
  await kubectl("delete deployment --all");
  const edit = (app: string) => cpSync(builtRelease(PREVIOUS_RELEASE), join(app, "dist"), { recursive: true });
  expect(await install(await pushAgent(registry, PREVIOUS_RELEASE, { edit }))).toContain(
    "The agent of site s-1 is up.",
  );
  // The committed version returns.
  await untilOnly("skerry-agent-9-0-2");
  await shop.untilConnected();
});

test("the agent does not hand over to an agent that cannot render a running bundle", async () => {
  const before = await agentPods();
  const till = webApp("till", await registry.pushApp("till:1.0.0"));
  await shop.deploy("app-till", "1.0.0", till, { bundle: { minAgent: "0.5.0" } });
  await fleet.releaseAgent("0.4.0", await pushAgent(registry, "0.4.0", { version: "0.4.0" }));
  const reason = "agent 0.4.0 cannot run this site, because app-till 1.0.0 needs agent 0.5.0 or newer";
  await eventually(async () => expect(await fleet.skerry("site", "show", "s-1")).toContain(reason));
  expect(await agentPods()).toEqual(before);
});

test("`uninstall` deletes holder Pods in the namespaces of applications", async () => {
  await node.kubectl(
    "--namespace=shop",
    "run",
    "holder",
    "--labels=skerry.dev/holder=a",
    `--image=${await registry.pushApp("till:2")}`,
  );
  await shop.skerryAgent("uninstall");
  expect(await shop.pods("skerry.dev/holder")).toEqual([]);
});
