import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { CHECKOUT } from "../agent-image.ts";
import { useShop } from "../shop.ts";
import { eventually } from "../wait.ts";
import { addRestic, RESTIC } from "./program-images.ts";

/** Runs examples/restic-backup. The tests build on each other. */

const shop = useShop();
const { node, fleet, registry } = shop;
const PORT = 21600;
const siteKey = ["--key", fleet.key("site")];
const example = (file: string): string => readFileSync(join(CHECKOUT, "examples/restic-backup", file), "utf8");

let [resticImage, password] = ["", ""];

async function release(version: string, schema: number): Promise<void> {
  const busybox = await registry.pushApp("busybox:1.37.0");
  const manifests = `${example("manifests/backup.yaml")}---\n${example("manifests/notes.yaml")}`
    .replaceAll(/restic\/restic:\S+/g, resticImage)
    .replaceAll(/busybox:\S+/g, busybox)
    .replaceAll("restic-backup", "shop")
    .replace("echo 1 >", `echo ${schema} >`);
  const {
    name: _,
    version: __,
    ...source
  } = parse(example("bundle.yaml").replace("health: {", "health: { holdFor: 2s,"));
  source.variables.REPOSITORY.default = `rest:http://backup.wan.test:${PORT}/s-1/`;
  await fleet.release("app-notes", version, manifests, { bundle: source });
}

const restic = (...args: string[]) =>
  node.inWan("env", `RESTIC_PASSWORD=${password}`, RESTIC, "--no-cache", "-r", "backups/s-1", ...args);
const inNotes = (script: string) => node.kubectl("-n", "shop", "exec", "deploy/notes", "--", "sh", "-c", script);
const block = (rules: string) => node.inWan("nft", rules);

test("a new site starts empty, and takes a snapshot before a migration", async () => {
  resticImage = await registry.pushApp("restic:1", { add: addRestic });
  await fleet.skerry("secret", "set", "app-notes", "RESTIC_PASSWORD", "--random", ...siteKey);
  password = (await fleet.skerry("secret", "get", "app-notes", "RESTIC_PASSWORD", "--site", "s-1")).trim();
  await restic("init");
  await node.inWan("sh", "-c", `setsid rclone serve restic --addr :${PORT} backups >>log/rclone.log 2>&1 &`);
  await release("1.0.0", 1);
  await shop.untilBundle("app-notes", { version: "1.0.0", state: "committed" });
  await inNotes("echo milk >/volume/data/list");

  await release("1.1.0", 2);
  await shop.untilBundle("app-notes", { version: "1.1.0", state: "committed" });
  expect(await inNotes("cat /volume/data/schema")).toBe("2\n");
  const before = (file: string) => restic("dump", "--tag", "before-migration", "latest", `/volume/data/${file}`);
  expect([await before("schema"), await before("list")]).toEqual(["1\n", "milk\n"]);

  await inNotes("echo eggs >>/volume/data/list");
  await node.kubectl("-n", "shop", "create", "job", "hourly", "--from=cronjob/backup");
  await node.kubectl("-n", "shop", "wait", "job/hourly", "--for=condition=Complete", "--timeout=5m");
});

test("a replaced machine does not start while its backup is unreachable, and then gets its data", async () => {
  await shop.skerryAgent("uninstall");
  await node.kubectl("delete", "namespace", "shop");
  await block(`add table inet closed
    add chain inet closed in { type filter hook input priority 0; }
    add rule inet closed in tcp dport ${PORT} reject with tcp reset`);
  await fleet.skerry("join", "create", "s-1");
  await shop.skerryAgent("install", "--join", join(fleet.folder, "joins/s-1/s-1.yaml"), "--image", shop.agentImage);
  await eventually(() => fleet.skerry("site", "replace", "s-1", ...siteKey));

  const { failed } = await shop.untilBundle("app-notes", { state: "failed" });
  expect(JSON.stringify(failed)).toContain("restore");
  expect(await node.kubectl("-n", "shop", "get", "deployments", "-o", "name")).toBe("");

  await block("delete table inet closed");
  await eventually(() => fleet.skerry("site", "retry", "s-1", "--reason", "the backup is reachable"));
  await shop.untilBundle("app-notes", { version: "1.1.0", state: "committed" });
  expect(await inNotes("cat /volume/data/list /volume/data/schema")).toBe("milk\neggs\n2\n");
});
