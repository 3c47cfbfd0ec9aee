import { join } from "node:path";
import { expect, test } from "vitest";
import { objectAt, objectsAt } from "../../../shared/kubernetes/kube-object.ts";
import { pushAgent } from "../agent-image.ts";
import { doctor, untilAgentRuns } from "../agent-pod.ts";
import { useShop } from "../shop.ts";
import { eventually } from "../wait.ts";
import { webApp } from "../web-app.ts";

// One node at first, and the eviction times of Kubernetes.
const shop = useShop();
const { node, fleet, registry } = shop;

const kubectl = (args: string): Promise<string> => node.kubectl("--namespace=skerry-system", ...args.split(" "));
const siteShow = (): Promise<string> => fleet.skerry("site", "show", "s-1");
const boxOf = (name: string) => shop.box(Number(name.slice("box".length)));
/** When a line with this text was last logged, ms. All nodes have the clock of this machine. */
function loggedAt(log: string, text: string): number {
  const [, time = ""] = /"time":"([^"]+)"/.exec(log.split("\n").findLast((line) => line.includes(text)) ?? "") ?? [];
  return Date.parse(time);
}

test("a site of one node has nothing for it; with more, it is told the command, which may be killed", async () => {
  const pod = { nodeSelector: { "kubernetes.io/hostname": "box" } };
  await shop.deploy("app-till", "1.0.0", webApp("till", await registry.pushApp("till:1.0.0"), { pod }));
  expect(await kubectl("get daemonsets,leases,secrets,roles --output=name")).not.toMatch(/copy|-node|state|failover/);

  await Promise.all([shop.addNode(2), shop.addNode(3)]);
  expect(await doctor(shop)).toContain("run: sudo skerry-agent install --if-missing");
  await eventually(async () => expect(await siteShow()).toContain("skerry-agent install --if-missing"));
  await node.cut("all");
  expect(Number(await node.run("node", join(import.meta.dirname, "interrupted-set-up.ts")))).toBeGreaterThan(6);
  expect(await untilAgentRuns(shop)).toBe("box");
  await shop.untilBundle("app-till", { version: "1.0.0", state: "committed" });
  await node.restore();
  await eventually(async () => expect(await doctor(shop)).toContain("can move to box2, box3"));
  expect(await shop.skerryAgent("install", "--if-missing", "--image", shop.agentImage)).toContain(
    "Nothing was changed",
  );
});

test("a bundle upgrades an agent that has moved", async () => {
  await node.kubectl("drain", "box", "--ignore-daemonsets", "--pod-selector=app=skerry-agent");
  const acting = await untilAgentRuns(shop, "box");
  await fleet.releaseAgent("9.0.1", await pushAgent(registry, "9.0.1", { version: "9.0.1" }));
  expect(await fleet.skerry("rollout", "watch", "agent", "--version", "9.0.1", "--for", "10m")).toContain("completed");
  await eventually(async () => expect(await shop.pods("app=skerry-agent", "skerry-system")).toHaveLength(1));
  expect(await untilAgentRuns(shop)).toBe(acting);
});

test("an agent that reaches the hub, but not its API server, has paused before the next one acts", async () => {
  const old = await untilAgentRuns(shop);
  const rule = ["POSTROUTING", "-t", "mangle", "-d", "198.18.0.2", "-j", "DROP"];
  await boxOf(old).run("iptables", "-A", ...rule);
  const next = await untilAgentRuns(shop, old);
  await shop.untilConnected();

  const oldLog = await boxOf(old).run("sh", "-c", "cat /var/log/pods/skerry-system_skerry-agent-9-0-1-*/agent/*.log");
  const successor = (await shop.pods("app=skerry-agent", "skerry-system")).find(
    (pod) => objectAt(pod, "spec")["nodeName"] === next,
  );
  const movedAt = loggedAt(await kubectl(`logs ${successor?.metadata.name}`), "the agent moved");
  expect(loggedAt(oldLog, "this agent pauses")).toBeLessThan(movedAt);
  const { conditions } = JSON.parse(await node.api(`/api/v1/nodes/${old}`)).status;
  const ready = objectsAt({ conditions }, "conditions").find(({ type }) => type === "Ready");
  const seconds = Math.round((movedAt - Date.parse(String(ready?.["lastTransitionTime"]))) / 1000);
  process.stderr.write(`the next agent acted ${seconds} s after NotReady\n`);

  await boxOf(old).run("iptables", "-D", ...rule);
  await eventually(async () =>
    expect(await doctor(shop)).toMatch(new RegExp(`runs on ${next}, and can move to .*${old}`)),
  );
  await eventually(async () => expect(await siteShow()).toContain(`on node ${next}`));
  expect(await siteShow()).not.toContain("copied");
});

test("a blank node gets the content, and takes the agent", async () => {
  const old = await untilAgentRuns(shop);
  await node.kubectl("cordon", "box2", "box3");
  await shop.addNode(4);
  await eventually(async () => expect(await doctor(shop)).toMatch(/can move to .*box4/));
  await eventually(async () =>
    expect(await shop.pods("skerry.dev/holder", "skerry-system")).toContainEqual(
      expect.objectContaining({
        spec: expect.objectContaining({ nodeName: "box4" }),
        status: expect.objectContaining({ phase: "Running" }),
      }),
    ),
  );
  await node.cut();
  await boxOf(old).powerOff();
  expect(await untilAgentRuns(shop, old)).toBe("box4");
  await node.kubectl("--namespace=shop", "delete", "service", "till");
  await shop.untilAnswers("till", "1.0.0");
  await node.restore();
});

test("`install` repairs the agent, and `uninstall` ends, while a node is dead", async () => {
  await kubectl("delete role/skerry-failover configmap/skerry-failover daemonset/skerry-copy");
  await kubectl("delete deployment --all");
  const install = ["install", "--join", fleet.joinFile, "--image", shop.agentImage];
  expect(await shop.skerryAgent(...install)).toContain("The agent of site s-1 is up.");
  await shop.untilBundle("app-till", { version: "1.0.0", state: "committed" });
  expect(await shop.skerryAgent("uninstall")).toMatch(/node box[23] may still have the keys of the site/);
  // An agent that started again would restore its keys from the cluster.
  expect(await shop.box(4).run("find", "/var/lib/volumes", "-type", "f")).toBe("");
});
