import { setTimeout as sleep } from "node:timers/promises";
import { expect, test } from "vitest";
import { stringify } from "yaml";
import { useShop } from "../shop.ts";
import { eventually } from "../wait.ts";
import { webApp } from "../web-app.ts";

const shop = useShop({
  delegation: { keys: ["ada", "bob"], threshold: 2, namespaces: ["shop", "kube-system"], podSecurity: "privileged" },
});
const { node, fleet, registry } = shop;

const RECREATE = { strategy: { type: "Recreate" } };

/** Waits until the output of `skerry` has this text, whatever its exit code and its line breaks. */
async function untilSays(command: string, text: RegExp): Promise<void> {
  await eventually(async () => {
    const output = await fleet.skerry(...command.split(" ")).catch(String);
    expect(output.replaceAll(/\s+/g, " ")).toMatch(text);
  });
}

test("a rollback gets the host port back from a crashing Pod", async () => {
  const container = { ports: [{ containerPort: 8080, hostPort: 1883 }] };
  await shop.deploy("app-broker", "1.0.0", webApp("broker", await registry.pushApp("broker:1.0.0"), { container }));
  const crashing = await registry.pushApp("broker:2.0.0", { script: "exit 3" });
  await fleet.release("app-broker", "2.0.0", webApp("broker", crashing, { container, spec: RECREATE }));
  await shop.untilBundle("app-broker", { version: "1.0.0", state: "reverted" });
  expect(await node.run("curl", "-fsS", "http://198.18.0.2:1883/")).toBe("1.0.0");
  const strategy = await node.kubectl("-n", "shop", "get", "deployment/broker", "-o", "jsonpath={.spec.strategy}");
  expect(JSON.parse(strategy)).toMatchObject({ type: "RollingUpdate", rollingUpdate: { maxUnavailable: "25%" } });
});

test("a site rolls back a healthy version that cuts its link", async () => {
  // The Pod changes the route from the node to the WAN of the test, as a VPN client would.
  const vpn = async (version: string, verb: string) => {
    const script = `ip route ${verb} blackhole 198.18.1.1/32; exec httpd -f -p 8080 -h /www`;
    return webApp("vpn", await registry.pushApp(`vpn:${version}`, { script }), {
      spec: RECREATE,
      pod: { hostNetwork: true },
      container: { securityContext: { capabilities: { add: ["NET_ADMIN"] } } },
    });
  };
  const checked = (deadline: string) => ({
    bundle: { health: { holdFor: "2s", deadline, checks: [{ name: "link", hub: {} }] } },
  });
  await shop.deploy("app-vpn", "1.0.0", await vpn("1.0.0", "del"), checked("5m"));
  await fleet.release("app-vpn", "2.0.0", await vpn("2.0.0", "add"), checked("90s"));
  await shop.untilBundle("app-vpn", { version: "1.0.0", state: "reverted" });
  expect(await node.run("ip", "route")).not.toContain("blackhole");
  await shop.untilConnected();
  await untilSays("site show s-1", /check link has no result: the hub has not answered/);
  await untilSays("rollout status app-vpn", /paused/i);
});

test("without its link, a site finds a loss, and completes a revert that recreates the workload", async () => {
  const bundle = { health: { holdFor: "30s", deadline: "5m" } };
  const selector = () => node.kubectl("-n", "shop", "get", "deployment/menu", "-o", "jsonpath={.spec.selector}");
  await shop.deploy("app-menu", "1.0.0", webApp("menu", await registry.pushApp("menu:1.0.0")), { bundle });
  const before = await selector();

  // The Pods get a new label and an immutable selector for it, but the Service keeps the old one.
  const labels = { app: "card" };
  const relabelled = webApp("menu", await registry.pushApp("menu:2.0.0"), {
    spec: { selector: { matchLabels: labels } },
  }).replace(/(labels:\s+app:) menu/, "$1 card");
  await fleet.release("app-menu", "2.0.0", relabelled, { bundle: { ...bundle, recreate: [{ kind: "Deployment" }] } });
  await shop.untilBundle("app-menu", { version: "2.0.0", state: "verifying" });
  await node.cut();
  await shop.untilBundle("app-menu", { version: "2.0.0", state: "committed" });
  expect(await shop.pods("app=card")).toMatchObject([{ status: { phase: "Running" } }]);
  expect(await shop.pods("app=menu")).toEqual([]);
  await node.restore();
  await untilSays("rollout status app-menu", /Paused because .* Service shop\/menu no longer selects any Pod/);

  await fleet.skerry("rollout", "revert", "app-menu", "--reason", "the menu is gone");
  await shop.untilBundle("app-menu", { version: "1.0.0" });
  await node.cut();
  await shop.untilBundle("app-menu", { version: "1.0.0", state: "committed" });
  await shop.untilAnswers("menu", "1.0.0");
  expect(await selector()).toBe(before);
  await eventually(async () => expect(await shop.pods("app=card")).toEqual([]));
  await node.restore();
  await untilSays("rollout ls", /app-menu 2\.0\.0 \S+ reverted/);
});

test("a healthy version that breaks the cluster's DNS holds its run, and a revert reaches the site", async () => {
  const dns = (targetPort: number) =>
    stringify({
      apiVersion: "v1",
      kind: "Service",
      metadata: { name: "kube-dns", namespace: "kube-system" },
      spec: { selector: { "k8s-app": "kube-dns" }, ports: [{ name: "dns", port: 53, protocol: "UDP", targetPort }] },
    });
  const command = ["nslookup", "-type=a", "kubernetes.default.svc.cluster.local"];
  const container = { readinessProbe: { exec: { command }, periodSeconds: 2, timeoutSeconds: 10 } };
  const untilTillIs = (ready: string) =>
    node.kubectl("-n", "shop", "wait", "pod", "-l", "app=till", `--for=condition=Ready=${ready}`, "--timeout=5m");
  await shop.deploy("app-dns", "1.0.0", dns(53));
  await shop.deploy("app-till", "1.0.0", webApp("till", await registry.pushApp("till:1.0.0"), { container }));
  await untilSays("rollout status app-till", /completed/i);

  const soakSeconds = 90;
  await shop.deploy("app-dns", "2.0.0", dns(5353), { rollout: { waves: [{ name: "lab", soak: `${soakSeconds}s` }] } });
  await untilTillIs("false");
  // Without the harm, the run would complete in this time.
  await sleep((soakSeconds + 15) * 1000);
  await untilSays("rollout status app-dns", /waits, because app-till has been unhealthy/);

  await fleet.skerry("rollout", "revert", "app-dns", "--reason", "the tills find no names");
  await untilTillIs("true");
  await shop.untilAnswers("till", "1.0.0");
});
