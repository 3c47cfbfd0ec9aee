import { expect, test } from "vitest";
import { objectAt } from "../../../shared/kubernetes/kube-object.ts";
import { doctor, untilAgentRuns } from "../agent-pod.ts";
import { useShop } from "../shop.ts";
import { eventually } from "../wait.ts";
import { webApp } from "../web-app.ts";

// With the eviction times of Kubernetes.
const shop = useShop({ nodes: 3 });
const { node, fleet, registry } = shop;

const bundle = { imageMirror: { platforms: ["linux/amd64"] } };
/** Its Pod cannot start unless the agent serves the image. */
const till = (image: string): string =>
  webApp("till", image, {
    spec: { strategy: { type: "Recreate" } },
    pod: { nodeSelector: { "kubernetes.io/hostname": "box" } },
    container: { imagePullPolicy: "Always" },
  });

test("offline and in the middle of an update, the agent's node dies: another one heals and rolls back", async () => {
  await node.skerryAgent("install", "--if-missing", "--image", shop.agentImage, "--images", node.certsFolder);
  await eventually(async () => expect(await doctor(shop)).toContain("runs on box2, and can move to box, box3"));
  await node.cut("registry");
  await shop.deploy("app-till", "1.0.0", till(await registry.pushApp("till:1.0.0", { gzip: true })), { bundle });
  // It never becomes ready, and crashes once the name of a Service resolves.
  const script = "until nslookup -type=a crash.shop.svc.cluster.local; do sleep 1; done; exit 1";
  const bad = await registry.pushApp("till:2.0.0", { script, gzip: true });
  const health = { holdFor: "2s", deadline: "1h" };
  await fleet.release("app-till", "2.0.0", till(bad), { bundle: { ...bundle, health } });
  const isUpdating = { version: "2.0.0", waitingOn: expect.stringContaining("has not passed its readiness probe") };
  await shop.untilBundle("app-till", isUpdating);

  await node.cut();
  await shop.box(2).powerOff();
  await node.kubectl("-n", "shop", "delete", "service", "till");
  await untilAgentRuns(shop, "box2");
  await eventually(() => node.kubectl("-n", "shop", "get", "service", "till"));
  await shop.untilBundle("app-till", isUpdating);
  await node.kubectl("-n", "shop", "create", "service", "clusterip", "crash", "--tcp=80");
  await shop.untilBundle("app-till", { version: "1.0.0", state: "reverted" });
  await shop.untilAnswers("till", "1.0.0");
});

test("the old node returns, and a drain moves the agent to it, with the failure that it never saw", async () => {
  await Promise.all([node.restore(), shop.box(2).reboot()]);
  await eventually(async () => expect(await doctor(shop)).toMatch(/can move to .*box2/));
  const acting = await untilAgentRuns(shop, "box2");
  await node.kubectl("cordon", "box", "box3");
  await node.kubectl("drain", acting, "--ignore-daemonsets", "--pod-selector=app in (skerry-agent,skerry-copy)");
  expect(await untilAgentRuns(shop, acting)).toBe("box2");
  await node.kubectl("uncordon", "box", "box3");
  const { failed } = await shop.untilBundle("app-till", { version: "1.0.0", state: "reverted" });
  expect(failed).toHaveLength(1);
  await shop.untilConnected();
  const shown = await eventually(async () => {
    const text = await fleet.skerry("site", "show", "s-1");
    expect(text).toContain(`the agent moved from node ${acting} to node box2`);
    return text;
  });
  expect(shown).not.toContain("copied");
});

test("without its API server the agent stays, tells the hub, and goes on afterwards", async () => {
  const agentPod = async () => (await shop.pods("app=skerry-agent", "skerry-system"))[0] ?? {};
  const before = objectAt(await agentPod(), "status");
  // Only the Pod loses the API server, so Kubernetes has no reason to move the agent.
  const rule = ["POSTROUTING", "-t", "mangle", "-s", String(before["podIP"]), "-d", "198.18.0.2", "-j", "DROP"];
  const siteShow = (): Promise<string> => fleet.skerry("site", "show", "s-1").catch(String);
  await shop.box(2).run("iptables", "-A", ...rule);
  await eventually(async () => expect(await siteShow()).toContain("the API server has not renewed the Lease"));
  await node.kubectl("-n", "shop", "delete", "service", "till");
  await shop.box(2).run("iptables", "-D", ...rule);
  await eventually(() => node.kubectl("-n", "shop", "get", "service", "till"));
  await eventually(async () => expect(await siteShow()).toContain("the agent goes on after a pause"));
  expect(objectAt(await agentPod(), "status")["containerStatuses"]).toEqual(before["containerStatuses"]);
});

test("`uninstall` leaves no key on any node", async () => {
  const filesOfAgent = async (number: number): Promise<string> =>
    await shop.box(number).run("find", "/var/lib/volumes", "-type", "f");
  expect(await filesOfAgent(2)).toContain("report.key");
  await shop.skerryAgent("uninstall");
  expect(await Promise.all([1, 2, 3].map(filesOfAgent))).toEqual(["", "", ""]);
});
