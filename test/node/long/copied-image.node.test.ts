import { join } from "node:path";
import { expect, test } from "vitest";
import { CHECKOUT, pushAgent } from "../agent-image.ts";
import { useShop } from "../shop.ts";
import { eventually } from "../wait.ts";

const shop = useShop({ install: false, sites: "site,hostname,bundles\ns-1,shop-17,agent app-*\n" });
const { node, fleet, registry } = shop;
const file = join(node.folder, "skerry.yaml");

/** k3s applies the file at each start. Returns when nothing of the installer is left. */
async function startK3s(): Promise<void> {
  await node.kubectl("apply", "-f", file);
  for (const place of [
    "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings",
    "/apis/batch/v1/namespaces/kube-system/jobs",
    "/api/v1/namespaces/kube-system/secrets",
    "/api/v1/namespaces/kube-system/serviceaccounts",
  ])
    await eventually(() => expect(node.api(`${place}/skerry-install`)).rejects.toThrow("NotFound"));
}

test("a copy of a started image joins under its own hostname, and no cluster-admin stays", async () => {
  const install = ["install", "--join", fleet.joinFile, "--image", await pushAgent(registry, "k3s"), "--k3s", file];
  const proxy = ["HTTPS_PROXY=http://proxy.wan.test:3128", "NO_PROXY=hub.wan.test"];
  await node.run("env", ...proxy, "node", join(CHECKOUT, "dist/skerry-agent.js"), ...install);
  await startK3s();
  expect((await shop.status()).joining).toMatchObject({ hostname: "box" });
  expect(await node.api("/api/v1/namespaces/skerry-system/configmaps/skerry-proxy")).toContain("proxy.wan.test:3128");

  await node.reboot("shop-17");
  await startK3s();
  await fleet.accept();
  await shop.untilConnected();
  expect(await shop.pods("app=skerry-agent", "skerry-system")).toMatchObject([{ spec: { nodeName: "shop-17" } }]);

  await node.cut();
  await startK3s();
  expect((await shop.status()).site).toBe("s-1");
});
