import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { stringify } from "yaml";
import { SKERRY, watchCommand } from "../../cli/try/try-process.ts";
import { CHECKOUT } from "../agent-image.ts";
import { CONTROL } from "../machine.ts";
import { useShop } from "../shop.ts";
import { eventually } from "../wait.ts";
import { webApp } from "../web-app.ts";

/** A developer with the Roles of docs/operate/try.md tries changes during the soak of a run. */

const MANIFEST = "bundles/app-till/manifests/all.yaml";
/** The server reads its price only when it starts. */
const SCRIPT = `[ "$PRICE" != free ] || { echo "a price must be a number"; exit 3; }
echo "$PRICE" >/www/index.html; exec httpd -f -p 8080 -h /www`;

const shop = useShop({ sites: "site,hostname,bundles,label:ring\ns-1,box,agent app-*,lab\n" });
const { node, fleet, registry } = shop;
const [kubeconfig, pidFile] = [join(node.folder, "developer.yaml"), join(node.folder, "try.pid")];
let image = "";

function configMap(name: string, price: string): string {
  const metadata = { name, namespace: "shop" };
  return `---\n${stringify({ apiVersion: "v1", kind: "ConfigMap", metadata, data: { PRICE: price } })}`;
}

function manifests(price: string): string {
  return (
    configMap("till", price) + webApp("till", image, { container: { envFrom: [{ configMapRef: { name: "till" } }] } })
  );
}

/** The developer's laptop is in the network of the shop. */
function startTry() {
  const env = [`KUBECONFIG=${kubeconfig}`, "SKERRY_TOKEN_FILE=../token"];
  const command = ["sh", "-c", `echo $$ >${pidFile}; exec node ${SKERRY} try app-till --context lab`];
  const running = watchCommand([CONTROL, node.folder, "node", "env", "-C", fleet.folder, ...env, ...command]);
  const signal = (name: string) => node.run("sh", "-c", `kill -${name} "$(cat ${pidFile})"`);
  return { ...running, signal };
}

const configMaps = () => node.kubectl("get", "configmaps", "--namespace=shop", "--output=name");
const status = () => fleet.skerry("rollout", "status", "app-till").catch(String);

beforeAll(async () => {
  image = await registry.pushApp("till:1", { script: SCRIPT });
  await shop.deploy("app-till", "1.0.0", manifests("one"));
  await shop.deploy("app-till", "1.1.0", manifests("two"), { rollout: { waves: [{ name: "all", soak: "1h" }] } });
  const [, roles = ""] = /```yaml\n(.*?)```/s.exec(readFileSync(join(CHECKOUT, "docs/operate/try.md"), "utf8")) ?? [];
  await node.apply(roles.replaceAll("skerry-try-pos", "skerry-try-app-till"));
  await node.kubectl("create", "serviceaccount", "developer");
  for (const namespace of ["skerry-system", "shop"]) {
    const binding = ["--role=try-pos", "--serviceaccount=default:developer", `--namespace=${namespace}`];
    await node.kubectl("create", "rolebinding", "try-pos", ...binding);
  }
  const token = (await node.kubectl("create", "token", "developer")).trim();
  const { clusters } = JSON.parse(await node.kubectl("config", "view", "--flatten", "--output=json"));
  const contexts = [{ name: "lab", context: { cluster: "node", user: "developer" } }];
  writeFileSync(kubeconfig, stringify({ clusters, contexts, users: [{ name: "developer", user: { token } }] }));
});

test("a trial holds up the run without failing it, and the site returns when the laptop is gone", async () => {
  const command = startTry();
  await command.says("Trying bundles/app-till at s-1, in place of app-till 1.1.0");
  await command.says("waits for s-1 until you end this trial");
  fleet.put(MANIFEST, manifests("draft") + configMap("extra", "none"));
  await shop.untilAnswers("till", "draft");
  expect(await configMaps()).toContain("configmap/extra");
  expect(await fleet.skerry("site", "show", "s-1")).toContain("Ada is trying a change of app-till");

  fleet.put(MANIFEST, manifests("free") + configMap("extra", "none"));
  await command.says("container till exited with code 3");
  await command.says("| a price must be a number");

  await command.signal("KILL");
  await node.kubectl("delete", "pods", "--namespace=skerry-system", "--selector=app=skerry-agent", "--wait=false");
  await shop.untilAnswers("till", "two");
  expect(await configMaps()).not.toContain("configmap/extra");
  await eventually(async () => expect(await status()).toMatch(/soak/i));
  await eventually(async () => expect(await fleet.skerry("site", "show", "s-1")).not.toMatch(/suspended/));
  expect(await fleet.skerry("rollout", "ls")).toMatch(/^app-till +1\.1\.0 +\S+ +rolling /m);
});

test("a revert ends the trial, and the site serves the earlier version", async () => {
  fleet.put(MANIFEST, manifests("draft"));
  const command = startTry();
  await shop.untilAnswers("till", "draft");
  await fleet.skerry("rollout", "revert", "app-till", "--reason", "wrong price");
  await command.says("the trial has ended, because app-till is being reverted");
  await shop.untilAnswers("till", "one");
  await shop.untilBundle("app-till", { version: "1.0.0", state: "committed" });
});
