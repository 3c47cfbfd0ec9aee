import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parse, stringify } from "yaml";
import type { FleetView } from "../../../shared/contract/api/fleet.ts";
import type { JsonObject } from "../../../shared/kubernetes/kube-object.ts";
import { CHECKOUT } from "../agent-image.ts";
import { browserInWan, HUB_PAGE, SITE_PAGE } from "../browser.ts";
import { useShop } from "../shop.ts";
import { eventually } from "../wait.ts";
import { webApp } from "../web-app.ts";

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

async function releaseTill(version: string): Promise<void> {
  const script = 'echo "the till is open in $(hostname)"; exec httpd -f -p 8080 -h /www';
  const manifests = webApp("till", await registry.pushApp(`till:${version}`, { script }));
  const bundle = { repair: { sites: {}, restart: true }, logs: { sites: {} } };
  await fleet.release("app-till", version, manifests, { bundle });
}

async function tillPod(): Promise<string> {
  const pods = await shop.pods("app=till");
  expect(pods).toHaveLength(1);
  return pods[0]?.metadata.name ?? "";
}

test("in a browser, an operator reads logs and restarts the till, and the shop holds an update", async () => {
  await releaseTill("1.0.0");
  await shop.untilBundle("app-till", { version: "1.0.0", state: "committed" });
  const browser = await browserInWan(node);
  const hubPage = await browser.newPage();
  await hubPage.goto(`${HUB_PAGE}/login?to=${encodeURIComponent("/sites/s-1?open=objects-app-till")}`);
  await hubPage.getByLabel("Token").fill(readFileSync(join(node.folder, "token"), "utf8").trim());
  await hubPage.getByRole("button", { name: "Sign in" }).click();
  const till = hubPage.getByRole("article", { name: "app-till" });
  const oldPod = await tillPod();
  await till.getByRole("button", { name: "Logs", exact: true }).click();
  await till.getByText(`the till is open in ${oldPod}`).waitFor();

  await till.getByRole("button", { name: "Restart till" }).click();
  const dialog = hubPage.getByRole("dialog");
  await dialog.getByLabel("Reason").fill("it hangs");
  await dialog.getByRole("button", { name: "Restart" }).click();
  await dialog.getByRole("button", { name: "Close" }).click();
  await eventually(async () => expect(await tillPod()).not.toBe(oldPod));
  const newPod = await tillPod();
  await till.getByText(`${newPod} Running, 1 of 1 ready`).waitFor();
  await till.getByText(oldPod, { exact: true }).waitFor({ state: "detached" });
  await till.getByRole("button", { name: "Refresh this output" }).click();
  await till.getByText(`the till is open in ${newPod}`).waitFor();

  const sitePage = await browser.newPage();
  await sitePage.goto(SITE_PAGE);
  await sitePage.getByLabel("Reason").fill("stock-taking");
  await sitePage.getByRole("button", { name: "Hold updates" }).click();
  const hold = sitePage.getByText("Updates have been on hold for");
  const atFirst = await hold.innerText();
  await eventually(async () => expect(await hold.innerText()).not.toBe(atFirst));
  await hubPage.getByRole("main").getByText("stock-taking").first().waitFor();
  await releaseTill("1.1.0");
  await eventually(async () => {
    const { runs } = JSON.parse(await node.inWan("curl", "-fsS", `${HUB_PAGE}/api/v1/fleet`)) as FleetView;
    expect(runs.find(({ id }) => id === "app-till-2")?.waves).toMatchObject([{ counts: { held: 1 } }]);
  });
  await shop.untilAnswers("till", "1.0.0");
  await hubPage.screenshot({ path: join(CHECKOUT, "test/browser/shots/node-site.png"), fullPage: true });
  await sitePage.screenshot({ path: join(CHECKOUT, "test/browser/shots/node-hold.png"), fullPage: true });

  await sitePage.getByRole("button", { name: "End the hold" }).click();
  await shop.untilAnswers("till", "1.1.0");
  await shop.untilBundle("app-till", { version: "1.1.0", state: "committed" });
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
