import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parse, stringify } from "yaml";
import { pushAgent } from "../agent-image.ts";
import { useShop } from "../shop.ts";
import { eventually } from "../wait.ts";
import { webApp } from "../web-app.ts";

/** The whole life of a site whose link is cut before the agent is installed. The tests build on each other. */

const shop = useShop({ install: false });
const { node, fleet, registry } = shop;
const drive = join(node.folder, "drive");
const siteKey = ["--key", fleet.key("site")];

/** The till answers with its version and its password. */
async function releaseTill(version: string, bundle: object = {}, more = ""): Promise<void> {
  const script = `mkdir -p /www; echo "${version} $PASSWORD" >/www/index.html; exec httpd -f -p 8080 -h /www`;
  const image = await registry.pushApp(`till:${version}`, { script });
  const manifests = `${webApp("till", image, { container: { envFrom: [{ secretRef: { name: "till" } }] } })}---
{ apiVersion: v1, kind: Secret, metadata: { name: till, namespace: shop }, stringData: { PASSWORD: "\${PASSWORD}" } }
${more}`;
  await fleet.release("app-till", version, manifests, { bundle: { secretVariables: ["PASSWORD"], ...bundle } });
}

async function newPassword(): Promise<string> {
  await fleet.skerry("secret", "set", "app-till", "PASSWORD", "--random", ...siteKey);
  return (await fleet.skerry("secret", "get", "app-till", "PASSWORD", "--site", "s-1")).trim();
}

/** The three commands of a visit. The first is repeated until the hub has read the last push. */
async function visit(onDrive: string | RegExp): Promise<string> {
  await eventually(async () => expect(await fleet.skerry("drive", "write", drive, "s-1")).toMatch(onDrive));
  const output = await shop.skerryAgent("adopt", drive, "--report").catch(String);
  expect(await fleet.skerry("drive", "read", drive)).toContain("s-1: the hub has stored its report");
  return output;
}

const recordNumber = (): number => JSON.parse(readFileSync(join(fleet.folder, "sites/s-1.json"), "utf8")).number;
const shownByHub = () => fleet.skerry("site", "show", "s-1");
let password = "";

test("a machine is installed, joins, and gets its first version with images and a secret", async () => {
  await node.cut();
  await fleet.skerry("drive", "write", drive, "--join", fleet.joinFile);
  registry.archive(shop.agentImage, join(node.folder, "agent.tar"));
  await node.run("ctr", "--namespace", "k8s.io", "images", "import", "--local", join(node.folder, "agent.tar"));
  const images = ["--images", join(node.folder, "certs.d")];
  const output = await shop.skerryAgent(
    "install",
    "--from",
    drive,
    "--image",
    shop.agentImage,
    ...images,
    "--within",
    "10m",
  );
  expect(output).toContain("The machine's request to join is in");
  expect(await fleet.skerry("drive", "read", drive)).toContain("Next: skerry site accept --batch batch");
  await fleet.accept();

  password = await newPassword();
  await releaseTill("1.0.0");
  expect(await visit("app-till 1.0.0")).toMatch(/app-till 1.0.0: adopted\napp-till 1.0.0: committed\n/);
  await shop.untilAnswers("till", `1.0.0 ${password}`);
  expect(await shownByHub()).toMatch(/app-till +1\.0\.0/);
});

test("a new password reaches the running version", async () => {
  password = await newPassword();
  expect(await visit(`site record ${recordNumber()}`)).toContain(`1.0.0: adopted with site record ${recordNumber()}`);
  await shop.untilAnswers("till", `1.0.0 ${password}`);
});

test("an update arrives with a new key of the role `site`, and the hub's revert takes it back", async () => {
  const file = join(fleet.folder, "root.yaml");
  const root = parse(readFileSync(file, "utf8")) as { roles: Record<string, object> };
  const rotate = async (keys: string[]) => {
    fleet.put("root.yaml", stringify({ ...root, roles: { ...root.roles, site: { keys, threshold: 1 } } }));
    await fleet.skerry("root", "rotate", "--from", "root.yaml");
    await fleet.skerry("root", "sign", "--key", fleet.key("root"));
    if (keys.length > 1) await fleet.skerry("site", "sign", "sites/s-1.yaml", "--key", fleet.key("bob"));
    await fleet.commit("Rotate a key");
    await fleet.skerry("publish");
  };
  await rotate(["site", "bob"]);
  await rotate(["bob"]);
  await releaseTill("1.1.0");
  const output = await visit("app-till 1.1.0");
  expect(output).toContain("app-till 1.1.0: committed");
  expect(output).not.toContain("refused");
  expect(await shop.status()).toMatchObject({ root: 3, refusals: [] });
  await shop.untilAnswers("till", `1.1.0 ${password}`);

  await fleet.skerry("rollout", "revert", "app-till", "--reason", "a test");
  expect(await visit("app-till 1.0.0")).toContain("app-till 1.0.0: committed");
  await shop.untilAnswers("till", `1.0.0 ${password}`);
});

test("a person at the site goes back after an irreversible phase", async () => {
  const image = await registry.pushApp("tools:1");
  const pod = (command: string) => ({
    restartPolicy: "Never",
    containers: [{ name: "job", image, command: [command] }],
  });
  const job = (name: string, command: string) =>
    `---\n${stringify({ apiVersion: "batch/v1", kind: "Job", metadata: { name, namespace: "shop" }, spec: { backoffLimit: 0, template: { spec: pod(command) } } })}`;
  const phases = [{ name: "migrate", objects: { name: "migrate" }, noReturn: true }];
  await releaseTill("1.2.0", { phases }, job("migrate", "true") + job("check", "false"));
  expect(await visit("app-till 1.2.0")).toMatch(/app-till 1.2.0: stuck/);
  await shop.untilAnswers("till", `1.2.0 ${password}`);
  expect(await shop.skerryAgent("adopt", drive, "--back", "app-till", "--report")).toContain(
    "app-till 1.0.0: committed",
  );
  await shop.untilAnswers("till", `1.0.0 ${password}`);
  await fleet.skerry("drive", "read", drive);
  await fleet.skerry("rollout", "revert", "app-till", "--reason", "a test");
});

test("the agent is upgraded, and the hub has never heard from the site", async () => {
  await fleet.releaseAgent("9.0.0", await pushAgent(registry, "9.0.0", { version: "9.0.0" }));
  expect(await visit("agent 9.0.0")).toContain("agent 9.0.0: committed");
  const acting = ["-n", "skerry-system", "get", "lease/skerry-agent", "-o=jsonpath={.spec.holderIdentity}"];
  expect(await node.kubectl(...acting)).toBe("skerry-agent-9-0-0");
  const shown = JSON.parse(await fleet.skerry("site", "show", "s-1", "-o", "json"));
  expect(shown).toMatchObject({ agent: "9.0.0", connection: "never" });
});
