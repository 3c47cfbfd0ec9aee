import { rmSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { runSkerry } from "../../../cli/program.ts";
import type { ReportItem } from "../../../shared/contract/messages/report.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { rollingHub } from "../../hub/http/hub.ts";
import { serveApi } from "../../hub/http/serve.ts";
import { memberOf, reportOf, withReport } from "../../hub/rollout/samples.ts";
import { BUNDLE_YAML, SITE_YAML } from "../fleet-fixture.ts";
import { ADA, harmsIn, ONE_SIGNER, preparedFleet, type ReleaseFleet } from "./release-fleet.ts";

const SPOOLER = "v1 ConfigMap shop/spooler";
const MOVES = "annotations: { skerry.dev/moves-to: printer }";
const map = (name: string, more = "", value = "1") =>
  `apiVersion: v1\nkind: ConfigMap\nmetadata: { name: ${name}, namespace: shop, ${more} }\ndata: { v: "${value}" }\n`;

/** The bundle `pos` has the ConfigMap `spooler`. Both it and `printer` are released. */
function twoBundles(): Promise<ReleaseFleet> {
  return preparedFleet(ONE_SIGNER.replace("pattern: pos", 'pattern: "p*"'), "two bundles", async (fleet) => {
    for (const id of ["a", "b", "c"]) await fleet.write(`sites/${id}.yaml`, SITE_YAML.replace("s-0017", id));
    await fleet.ok("site", "sign", "sites/a.yaml", "sites/b.yaml", "sites/c.yaml", ...ADA);
    fleet.commit("sites");
    await fleet.write("bundles/pos/manifests/spooler.yaml", map("spooler"));
    await fleet.write("bundles/printer/bundle.yaml", BUNDLE_YAML.replace("pos", "printer"));
    await fleet.write("bundles/printer/manifests/paper.yaml", map("paper"));
    await fleet.ok("release", "pos", "printer", ...ADA);
  });
}

async function release(fleet: ReleaseFleet, args: string[], { hub = "" } = {}) {
  const [out, err]: [string[], string[]] = [[], []];
  const code = await runSkerry([...args, ...ADA], {
    folder: fleet.folder,
    now: Date.parse("2026-11-21T08:00:00Z"),
    env: hub === "" ? {} : { SKERRY_HUB: hub },
    print: (line) => out.push(line),
    printError: (line) => err.push(line),
  });
  const linesOf = (kind: string) => err.filter((line) => line.startsWith(`${kind}: `)).join("\n");
  return { code, out, warnings: linesOf("warning"), refusals: linesOf("policy") };
}

const dropSpooler = (fleet: ReleaseFleet) => rmSync(join(fleet.folder, "bundles/pos/manifests/spooler.yaml"));

test("an object that simply changes its bundle is refused, with the steps of a safe move", async () => {
  const fleet = await twoBundles();
  await fleet.write("bundles/printer/manifests/spooler.yaml", map("spooler"));
  const shared = await release(fleet, ["release", "printer", "--dry-run"]);
  expect(shared.refusals).toContain(`the bundle pos has these objects too: ${SPOOLER}. Sites that run it would refuse`);
  dropSpooler(fleet);
  const refs = fleet.refs();
  const refused = await release(fleet, ["release", "--all"]);
  expect([refused.code, fleet.refs()]).toEqual([1, refs]);
  expect(refused.refusals).toContain(
    `leave the bundle pos and appear in printer: ${SPOOLER}. A site that updates pos first may delete them`,
  );
  expect(refused.refusals).toContain("add the annotation `skerry.dev/moves-to: printer`");
  const accepted = await release(fleet, ["release", "pos", "--accept", ...harmsIn(refused.refusals).slice(0, 1)]);
  expect(accepted.code).toBe(0);
  expect(accepted.out).toContain(`  - ${SPOOLER} (may be deleted before the bundle printer takes it over)`);
});

test("a move names different copies, and the sites that still need the giver's copy @long", async () => {
  const fleet = await twoBundles();
  const hub = rollingHub();
  const { url } = await serveApi(hub, { token: "a-long-random-word" });
  const newest = (bundle: string) =>
    sha256Hex(Buffer.from(fleet.pushed(`bundles/${bundle}`, "bundle.json"))).slice(0, 32);
  const show = (sites: Record<string, Partial<ReportItem>>) => {
    const members = Object.entries(sites).map(([id, printer]) => {
      const report = reportOf({ digest: newest("pos") }, undefined);
      const items = [...report.items, ...reportOf({ ...printer, bundle: "printer" }, undefined).items];
      const member = memberOf(id, { ring: "lab" });
      return withReport(member, { ...report, items }, 0);
    });
    hub.show({ members, runs: [] });
  };
  const without = newest("printer");
  show({ a: { digest: without }, b: { digest: without } });

  await fleet.write("bundles/pos/manifests/spooler.yaml", map("spooler", MOVES));
  expect((await release(fleet, ["release", "pos", "--dry-run"])).warnings).toContain(
    "printer, which does not have them",
  );
  await fleet.write("bundles/printer/manifests/spooler.yaml", map("spooler", "", "2"));
  const careless = await release(fleet, ["release", "pos", "--dry-run"], { hub: url });
  expect(careless.refusals).toContain(`these objects differ between pos and printer: ${SPOOLER}.`);
  expect(careless.warnings).toContain("in both pos and printer, but have it in only one");

  await fleet.write("bundles/printer/manifests/spooler.yaml", map("spooler", MOVES));
  show({ a: { digest: without } });
  const both = await release(fleet, ["release", "--all"], { hub: url });
  expect([both.code, both.warnings]).toEqual([0, ""]);
  expect(both.out).toContain(`  ~ ${SPOOLER} (moves to the bundle printer)`);
  expect(both.out).toContain(`  + ${SPOOLER} (moves here from the bundle pos)`);
  expect([fleet.newest("pos").minAgent, fleet.newest("printer").minAgent]).toEqual([undefined, undefined]);

  dropSpooler(fleet);
  const digest = newest("printer");
  show({ a: { digest, previous: without }, b: { digest: without }, c: { digest, state: "verifying" } });
  const early = await release(fleet, ["release", "pos"], { hub: url });
  expect(early.code).toBe(1);
  expect(early.refusals).toContain("so they may delete the objects: b, c (");
  expect(early.warnings).toMatch(/a revert of printer would delete .*: a\./);
  show({ a: { digest } });
  const last = await release(fleet, ["release", "pos"], { hub: url });
  expect([last.code, last.warnings]).toEqual([0, ""]);
  expect(last.out).toContain(`  - ${SPOOLER} (stays with the bundle printer)`);
});

test("`movesTo` moves a whole bundle to a new one, and the diff of a removal marks what stays", async () => {
  const fleet = await twoBundles();
  const claim =
    "apiVersion: v1\nkind: PersistentVolumeClaim\nmetadata: { name: rolls, namespace: shop }\nspec: { accessModes: [ReadWriteOnce] }\n";
  await fleet.write(
    "bundles/printer/manifests/more.yaml",
    `${claim}---\n${map("log", "annotations: { skerry.dev/prune: never }")}`,
  );
  await fleet.ok("release", "printer", ...ADA);
  const marks = async () =>
    (await release(fleet, ["bundle", "remove", "printer", "--dry-run"])).out.filter((line) => line.startsWith("  - "));
  expect(await marks()).toEqual([
    "  - v1 ConfigMap shop/log (stays, because it has skerry.dev/prune: never)",
    "  - v1 ConfigMap shop/paper",
    "  - v1 PersistentVolumeClaim shop/rolls (stays, because prune.allow does not name it)",
  ]);

  const source = `${fleet.read("bundles/printer/bundle.yaml")}movesTo: labels\n`;
  await fleet.write("bundles/printer/bundle.yaml", source);
  await fleet.write("bundles/labels/bundle.yaml", source.replace("name: printer", "name: labels"));
  for (const file of ["manifests/more.yaml", "manifests/paper.yaml"])
    await fleet.write(`bundles/labels/${file}`, fleet.read(`bundles/printer/${file}`));
  const hub = rollingHub();
  hub.show({ members: [], runs: [] });
  const { url } = await serveApi(hub, { token: "a-long-random-word" });
  const both = await release(fleet, ["release", "printer", "labels"], { hub: url });
  expect([both.code, both.warnings]).toEqual([0, ""]);
  expect((await marks()).filter((line) => line.endsWith("(stays with the bundle labels)"))).toHaveLength(3);
});

test("a rename warns of an unfinished move, and is refused for sites from which the old bundle was removed @long", async () => {
  const fleet = await twoBundles();
  await fleet.write("bundles/pos/manifests/spooler.yaml", map("spooler", MOVES));
  const source = fleet.read("bundles/pos/bundle.yaml");
  await fleet.write("bundles/pos/bundle.yaml", `${source}movesTo: pay\n`);
  expect((await release(fleet, ["release", "pos", "--dry-run"])).warnings).toContain(
    "still annotated to move to printer, so it does not move to pay",
  );

  await fleet.write("bundles/pos/manifests/spooler.yaml", map("spooler"));
  await fleet.write("bundles/pos/bundle.yaml", source);
  await fleet.ok("bundle", "remove", "pos", "--selector", "ring=lab", ...ADA);
  await fleet.write("bundles/pos/bundle.yaml", `${source}movesTo: pay\n`);
  await fleet.write("bundles/pay/bundle.yaml", `${source.replace("name: pos", "name: pay")}movesTo: pay\n`);
  await fleet.write("bundles/pay/manifests/spooler.yaml", map("spooler"));
  await fleet.ok("bundle", "add", "pay", ...ADA);
  expect((await release(fleet, ["release", "pay", "--dry-run"])).refusals).toContain(
    `rollouts/pos-remove-ring-lab.yaml has removed pos from a, b, c, but pay would install these objects there again: ${SPOOLER} (`,
  );
});
