/** Runs docs/start/application.md with a real PostgreSQL. The tests build on each other. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { prebuilt } from "../../k8s/prebuilt.ts";
import { CHECKOUT } from "../agent-image.ts";
import { SECTIONS as FIRST_SHOP, INSTALL, sectionsOf } from "../first-shop.ts";
import { installPrograms, typeCommands } from "../reader.ts";
import { putFile, REGISTRY } from "../registry.ts";
import { useShop } from "../shop.ts";
import { eventually } from "../wait.ts";
import { addPostgres, addRestic, RESTIC, START_POSTGRES } from "./program-images.ts";

const [BACKUP_PORT, CHART_PORT] = [21600, 21601];
const HELM = await prebuilt("kubernetes-helm");
const PAGE = readFileSync(join(CHECKOUT, "docs/start/application.md"), "utf8")
  .replaceAll("https://backup.example.com", `http://backup.wan.test:${BACKUP_PORT}`)
  .replace("https://groundhog2k.github.io/helm-charts", `https://charts.wan.test:${CHART_PORT}`)
  .replaceAll(/image: (?:restic\/)?(?=\w)/g, `image: ${REGISTRY}/`)
  .replace("image: {", `image: { registry: "${REGISTRY}",`);
const SECTIONS = sectionsOf(PAGE);

const shop = useShop({ fleet: false });
const { node, registry } = shop;

const type = (commands = ""): Promise<string> => typeCommands(shop, `cd shops\n${commands}`);
const inTill = (script: string): Promise<string> =>
  node.kubectl("-n", "till", "exec", "deployment/till", "--", "sh", "-c", script);
const salesWith = (password: string): Promise<string> =>
  inTill(`PGPASSWORD=${password} psql -Atc 'SELECT item FROM sales'`);
const password = async (): Promise<string> => (await type("skerry secret get till DB_PASSWORD --site shop-1")).trim();

async function startServers(): Promise<void> {
  await registry.pushApp("postgres:19", { add: addPostgres, script: START_POSTGRES });
  await registry.pushApp("restic:0.18.0", { add: addRestic });
  const script = `
    mkdir charts backups
    ${HELM}/helm package ${import.meta.dirname}/postgres-chart --destination charts
    ${HELM}/helm repo index charts
    setsid rclone serve http --addr :${CHART_PORT} --cert tls.crt --key tls.key charts >>log/charts.log 2>&1 &
    setsid rclone serve restic --addr :${BACKUP_PORT} backups >>log/rclone.log 2>&1 &`;
  await node.inWan("sh", "-ec", script);
  const restic = `wan env RESTIC_PASSWORD="$RESTIC_PASSWORD" ${RESTIC}`;
  installPrograms(shop, { more: { restic }, path: `${HELM}:${process.env["PATH"]}` });
  const commands = [...FIRST_SHOP].flatMap(([title, text]) => (title === INSTALL ? [] : text)).join("");
  const [untilAccepted = ""] = commands.split(/(?<=^skerry site accept .*$)/m);
  await typeCommands(shop, untilAccepted, await shop.fleet.serveRepository("shops.git"));
}

test("the guide releases the application, whose client logs in with the site's password", async () => {
  await startServers();
  const files = [...PAGE.matchAll(/^```yaml\n# (\S+)\n(.*?)^```$/gms)];
  for (const [, file = "", text = ""] of files) putFile(join(node.folder, "shops", file), text);
  expect(await type(SECTIONS.get("Set the values, and release"))).not.toContain("warning");
  expect(await salesWith(await password())).toBe("milk\n");
  await expect(salesWith("wrong")).rejects.toThrow("password authentication failed");
  expect(await shop.pods("app=till", "till")).toHaveLength(2);
});

test("after the rotation, the database takes only the new password, and the tills have it", async () => {
  const old = await password();
  await type(SECTIONS.get("Rotate the password"));
  const rotated = await password();
  await eventually(async () => expect(await inTill("echo $PGPASSWORD")).toBe(`${rotated}\n`));
  expect(await salesWith(rotated)).toBe("milk\n");
  await expect(salesWith(old)).rejects.toThrow("password authentication failed");
});

test("a new version keeps the data that no dump has yet", async () => {
  await inTill(`psql -c "INSERT INTO sales VALUES ('eggs')"`);
  await type("sed -i 's/30 2/45 2/' bundles/till/manifests/backup.yaml; skerry release till --watch");
  expect(await salesWith(await password())).toBe("milk\neggs\n");
});

test("a replaced machine starts with the last dump", async () => {
  await shop.skerryAgent("uninstall");
  await node.kubectl("delete", "namespace", "till");
  const [replace = "", read = ""] = SECTIONS.get("Replace the machine")?.split(/^(?=kubectl)/m) ?? [];
  await type(replace);
  await shop.untilBundle("till", { version: "1.0.1", state: "committed" });
  expect(await type(read)).toMatch(/ milk\n\(1 row\)/);
});
