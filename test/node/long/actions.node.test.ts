import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parse, stringify } from "yaml";
import type { JsonObject } from "../../../shared/kubernetes/kube-object.ts";
import { CHECKOUT } from "../agent-image.ts";
import { useShop } from "../shop.ts";
import { eventually } from "../wait.ts";

const shop = useShop();
const { node, fleet, registry } = shop;

/** A failed command throws an error that has its output. */
const run = (line: string) =>
  fleet.skerry("site", "run", "s-1", "app-checks", ...line.split(" "), "--reason", "a test").catch(String);
const jobs = () => node.kubectl("get", "jobs", "--namespace=shop", "--output=name");

/** Deploys `examples/shop-checks` with further actions, which go wrong in different ways. */
async function deploy(): Promise<void> {
  const image = await registry.pushApp("busybox:1.37.0");
  const example = (file: string): string =>
    readFileSync(join(CHECKOUT, "examples/shop-checks", file), "utf8")
      .replace(/busybox:\S+/, image)
      .replace("namespace: shop-checks", "namespace: shop");
  const { actions } = parse(example("bundle.yaml")) as { actions: Record<string, JsonObject & { job: string }> };
  for (const { job } of Object.values(actions)) fleet.put(`bundles/app-checks/${job}`, example(job));
  const add = (name: string, timeout: string, container: JsonObject, pod: JsonObject = {}): void => {
    const spec = { restartPolicy: "Never", containers: [{ name, image, ...container }], ...pod };
    const job = {
      apiVersion: "batch/v1",
      kind: "Job",
      metadata: { name, namespace: "shop" },
      spec: { template: { spec } },
    };
    fleet.put(`bundles/app-checks/${name}.yaml`, stringify(job));
    actions[name] = { job: `${name}.yaml`, sites: {}, timeout, minInterval: "0" };
  };
  add("too-large", "10s", { resources: { requests: { cpu: "999" } } });
  add("no-account", "10s", {}, { serviceAccountName: "nobody" });
  add("no-program", "5m", { command: ["missing"] });
  add("bad-init", "5m", {}, { initContainers: [{ name: "init", image, command: ["sh", "-c", "echo jam; exit 7"] }] });
  add("endless", "20m", { command: ["sh", "-c", "echo begun; exec sleep inf"] });
  await shop.deploy("app-checks", "1.0.0", example("manifests/account.yaml"), { bundle: { actions } });
}

test("the example checks network and disk, without a registry and after garbage collection", async () => {
  await deploy();
  expect(await jobs()).toBe("");
  await node.cut("registry");
  await node.collectImages();
  expect(await fleet.skerry("site", "show", "s-1")).toContain("check-network --param HOST=VALUE [--param PORT=443]");
  expect(await run("check-network -p HOST=hub.wan.test -p PORT=21444")).toContain(
    "ok: hub.wan.test accepts connections on port 21444\ns-1: check-network succeeded with exit code 0",
  );
  expect(await run("check-disk -p MAX_PERCENT=100")).toContain("ok: the disk can be written");
  await node.restore();
});

test.concurrent.each([
  ["too-large", /did not start within 10 s \(Unschedulable: .*Insufficient cpu/],
  ["no-account", /serviceaccount "nobody" not found.*did not start within 10 s/s],
  ["no-program", /executable file not found.*failed with exit code 128 \(StartError\)/s],
  ["bad-init", /jam\ns-1: bad-init failed with exit code 7/],
])("%s says why it fails", async (action, reason) => {
  expect(await run(action)).toMatch(reason);
});

// The tests above have taken longer than this action's `minInterval`.
test("the example says that DNS does not know a host", async () => {
  expect(await run("check-network -p HOST=none.shop.svc.cluster.local.")).toMatch(/DNS has no address.*exit code 1/s);
});

test("an action that a reboot interrupts does not run again, and the waiting command gets its output", async () => {
  const waiting = run("endless --id once --timeout 15m");
  await eventually(async () => {
    const [job = ""] = /\S+endless\S+/.exec(await jobs()) ?? [];
    expect(await node.kubectl("logs", "--namespace=shop", job)).toContain("begun");
  });
  await node.reboot();
  const result = /begun\ns-1: endless has no exit code/;
  expect(await waiting).toMatch(result);
  expect(await run("endless --id once")).toMatch(result);
  await eventually(async () => expect([await jobs(), await shop.pods("job-name")]).toEqual(["", []]));
  const events = await fleet.skerry("fleet", "events", "--site", "s-1");
  expect(events.match(/\(id once\) was started/g)).toHaveLength(1);
  expect(events).not.toMatch(/drift|begun/);
  await shop.untilBundle("app-checks", { state: "committed" });
});
