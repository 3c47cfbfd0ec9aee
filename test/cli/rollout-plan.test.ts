import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, onTestFinished, test } from "vitest";
import { runSkerry } from "../../cli/program.ts";
import { exportFleet } from "../../hub/views/fleet/fleet-export.ts";
import type { FleetExport } from "../../shared/contract/api/fleet-export.ts";
import { HubLab } from "../hub/engine/hub-lab.ts";
import { siteOf, snapshotOf } from "../hub/views/sample.ts";
import { ShopLab, SOAKING } from "../hub/views/shop-lab.ts";
import { operator } from "./daily-fleet.ts";

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "skerry-plan-"));
});
afterEach(() => rm(folder, { recursive: true }));

const FILE = `kind: Rollout/v1
bundle: pos
version: 1.0.0
sites: {}
waves:
  - { name: lab, sites: { ring: lab } }
  - { name: canary, take: 25%, spread: [region] }
`;

async function skerry(...args: string[]) {
  const [out, err]: [string[], string[]] = [[], []];
  const print = (line: string) => void out.push(line);
  const printError = (line: string) => void err.push(line);
  const code = await runSkerry(["rollout", "plan", ...args], { folder, now: 0, print, printError });
  return { code, out, err };
}

async function planArguments(fleet: FleetExport | string, file = FILE): Promise<string[]> {
  await writeFile(join(folder, "pos.yaml"), file);
  await writeFile(join(folder, "export.json"), typeof fleet === "string" ? fleet : JSON.stringify(fleet));
  return ["pos.yaml", "--fleet", "export.json"];
}

const site = (id: string, labels: Record<string, string> = {}) => ({
  id,
  labels,
  bundles: ["*"],
  floors: {},
  runs: [],
});
const fleet = (sites: FleetExport["sites"]): FleetExport => ({
  kind: "FleetExport/v1",
  fleet: "shops",
  at: "2026-11-02T08:00:00Z",
  sites,
  versions: [],
});

test("the name of a rollout stands for its file", async () => {
  const args = await planArguments(fleet([site("s-1", { ring: "lab" }), site("s-2", { region: "north" })]));
  await mkdir(join(folder, "rollouts"));
  await writeFile(join(folder, "rollouts/pos.yaml"), FILE);
  expect(await skerry(...args.with(0, "pos"))).toEqual({ ...(await skerry(...args)), code: 0 });
  expect((await skerry(...args.with(0, "till"))).err.join()).toContain("rollouts/till.yaml");
});

test("the printed plan is the one that the hub makes", async () => {
  const world = new HubLab();
  for (const index of Array.from({ length: 9 }, (_, number) => number)) {
    world.addSite(`s-${index}`, { ring: index === 3 ? "lab" : "shop", region: `r${index % 2}` });
  }
  world.publish(1, undefined, { scope: [{ sites: { region: "r1" } }] });
  await world.start();
  try {
    await world.pass(3);
    const before = exportFleet(world.hub.read());
    world.deploy(FILE);
    await world.pass(6);
    const args = await planArguments(before);
    const { code, out } = await skerry(...args, "--json");
    expect(code).toBe(0);
    const { forecast: _, ...plan } = JSON.parse(out.join("\n"));
    expect(plan).toEqual(world.run("pos-1").run.plan);
    expect((await skerry(...args)).out).toContain("left out s-0: it is outside the signed scope of 1.0.0");
  } finally {
    await world.end();
  }
});

test("the plan passes over a site at which the bundle is unhealthy, and says so", async () => {
  const members = ["s-1", "s-2", "s-3"].map((id) =>
    siteOf(id, { objects: { total: 2, healthy: id === "s-2" ? 1 : 2, drifted: 0 } }),
  );
  const file = "kind: Rollout/v1\nbundle: pos\nversion: 1.9.0\nsites: {}\nwaves: [{ name: canary, take: 2 }]\n";
  const { out } = await skerry(...(await planArguments(exportFleet(snapshotOf({ members })), file)));
  expect(out.slice(-2)).toEqual([
    "wave rest (sites: 1, in no wave of the file): s-2",
    "s-2 is left to a later wave, because it is silent, or pos is unhealthy there",
  ]);
  // Released versions of `skerry` refuse an export with fields that they do not know.
});

test("the plan begins with the sites of an unfinished version, as the next run then does", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0", SOAKING);
  expect(lab.site("s-1").version("pos")).toBe("1.1.0");
  const waves = [{ name: "canary", take: 1, soak: "1h" }];
  const file = join(folder, "pos.yaml");
  await writeFile(file, JSON.stringify({ kind: "Rollout/v1", bundle: "pos", version: "1.2.0", sites: {}, waves }));
  const terminal = await operator(lab);
  onTestFinished(terminal.end);
  expect((await terminal.skerry("rollout", "plan", file)).out.join("\n")).toMatch(/^wave canary .*: s-1$/m);
  await lab.release("1.2.0", { waves });
  expect([...lab.sites.keys()].filter((id) => lab.site(id).version("pos") === "1.2.0")).toEqual(["s-1"]);
});

test("the plan warns of a large wave that a single site can hold", async () => {
  const sites = fleet(Array.from({ length: 40 }, (_, index) => site(`s-${index}`, { ring: "lab", region: "north" })));
  const output = async (success: string): Promise<string> => {
    const file = `kind: Rollout/v1\nbundle: pos\nversion: 1.0.0\nsites: {}\nwaves: [{ name: all, success: ${success} }]\n`;
    const { out, err } = await skerry(...(await planArguments(sites, file)));
    return [...out, ...err].join("\n");
  };
  expect(await output("98%")).toContain("a single unhealthy site can hold wave all");
  expect(await output("95%")).not.toContain("can hold");
});

test.each([
  ["BST", "the time zone BST in a window is an abbreviation, which stands for Asia/Dhaka"],
  ["site", "the time zone IST in the labels of s-1 is an abbreviation"],
  ["Europe/London", null],
])("the plan's warning about a window with the zone %s is: %s", async (zone, warning) => {
  const file = `${FILE}windows: [{ cron: "0 2 * * *", for: 4h, zone: ${zone} }]\n`;
  const sites = fleet([site("s-1", { ring: "lab", zone: "IST" }), site("s-2", { region: "north", zone: "UTC" })]);
  const { code, err } = await skerry(...(await planArguments(sites, file)));
  expect(code).toBe(0);
  expect(err.filter((line) => line.includes("abbreviation"))).toEqual(
    warning === null ? [] : [expect.stringContaining(`warning: ${warning}`)],
  );
});

test("the plan names the sites of each wave, the rest, and those left out", async () => {
  const left = { ...site("s-9"), bundles: ["kiosk"] };
  const sites = [site("s-1", { ring: "lab" }), site("s-2", { region: "north" }), site("s-3"), left];
  const { out } = await skerry(...(await planArguments(fleet(sites))));
  expect(out).toEqual([
    "pos 1.0.0: sites: 3, waves: 3, left out: 1",
    "the hub has not read this version yet: the plan takes it as the newest",
    "wave lab (sites: 1): s-1",
    expect.stringMatching(/^wave canary \(sites: 1\): s-[23]$/),
    expect.stringMatching(/^wave rest \(sites: 1, in no wave of the file\): s-[23]$/),
    "left out s-9: its site record does not list the bundle pos",
  ]);
});

test.each([
  ["0.9.1", 3, false],
  ["1.1.0", 1, true],
])("from %s, which was published as number %i, the plan is a rollback: %s", async (version, seq, expected) => {
  const order = (number: number): [number, number] => [1, number];
  const target = { bundle: "pos", version: "1.0.0", digest: "a".repeat(64), pair: order(2), floor: order(1) };
  const versions = [target, { ...target, version, digest: "b".repeat(64), pair: order(seq) }];
  const runs: FleetExport["sites"][number]["runs"] = [
    { bundle: "pos", digest: "b".repeat(32), marks: [order(seq), order(1)], jobs: ["shop/migrate"] },
  ];
  const sites = [{ ...site("s-1", { ring: "lab" }), runs }, site("s-2", { region: "north" })];
  const { code, out } = await skerry(...(await planArguments({ ...fleet(sites), versions })));
  expect([code, out.join().includes("the rollback")]).toEqual([0, expected]);
});

test("a plan that downgrades sites names the Jobs that it does not undo", async () => {
  const [below, above]: [[number, number], [number, number]] = [
    [1, 1],
    [1, 2],
  ];
  const ran = { bundle: "pos", digest: "b".repeat(32), marks: [above, below] as [typeof above, typeof below] };
  const sites = [
    { ...site("s-1", { ring: "lab" }), runs: [{ ...ran, jobs: ["shop/migrate of 1.1.0: complete"] }] },
    { ...site("s-2", { region: "north" }), runs: [ran] },
  ];
  const version = { bundle: "pos", version: "1.0.0", digest: "a".repeat(64), pair: below, floor: below };
  const { out, err } = await skerry(...(await planArguments({ ...fleet(sites), versions: [version] })));
  expect(err).toEqual([expect.stringMatching(/^warning: these sites run a higher version than 1\.0\.0: s-1, s-2\./)]);
  expect(out.at(-1)).toBe("the rollback does not undo Job shop/migrate of 1.1.0: complete (sites: 1)");
});

test("a site is left out if the version is below its floor", async () => {
  const digest = "a".repeat(64);
  const runs = [
    {
      bundle: "pos",
      digest: "b".repeat(32),
      marks: [
        [1, 5],
        [1, 4],
      ] as [[number, number], [number, number]],
    },
  ];
  const export_ = {
    ...fleet([{ ...site("s-1"), runs }, site("s-2")]),
    versions: [
      { bundle: "pos", version: "1.0.0", digest, pair: [1, 1] as [number, number], floor: [1, 1] as [number, number] },
    ],
  };
  const { out } = await skerry(...(await planArguments(export_, FILE.replace(/waves:[^]*/, ""))));
  expect(out.at(-1)).toBe("left out s-1: 1.0.0 is older than the oldest version that it may still run (its floor)");
});

test.each([
  ["a wave without a site", FILE, /^schema: wave lab matches no site .* \(pos\.yaml:6 \/waves\/0\/sites\)/],
  ["an unknown key", FILE.replace("sites: {}", "sties: {}"), /^schema: .*pos\.yaml:4 \/sties\); did you mean sites/],
])("%s is refused at its line", async (_title, file, words) => {
  const { code, err } = await skerry(...(await planArguments(fleet([site("s-1")]), file)));
  expect(code).toBe(1);
  expect(err.join("\n")).toMatch(words);
});

test.each([
  ["{", /^malformed: the export is not JSON \(export\.json\); save it again/],
  ['{"kind":"Fleet"}', /^schema: .* \(export\.json /],
])("an export that is %s is refused", async (text, words) => {
  const { code, err } = await skerry(...(await planArguments(text)));
  expect([code, err.join("\n")]).toEqual([1, expect.stringMatching(words)]);
});

test("docs/rollout.schema.json is up to date", async () => {
  const { rolloutJsonSchema } = await import("../../cli/commands/rollout/sign.ts");
  const file = new URL("../../docs/rollout.schema.json", import.meta.url);
  const expected = `${JSON.stringify(rolloutJsonSchema(), undefined, 2)}\n`;
  if (process.env["UPDATE_GOLDEN"] === "1") await writeFile(file, expected);
  expect(await readFile(file, "utf8")).toBe(expected);
});

test("the plan shows approvals, and warns of one that protects no site", async () => {
  const waves = "waves: [{ name: lab, sites: { ring: lab }, approve: 2 }, { name: rest, approve: 1 }]";
  const lab = site("s-1", { ring: "lab" });
  const plan = async (...sites: FleetExport["sites"]) =>
    skerry(...(await planArguments(fleet(sites), FILE.replace(/waves:[^]*/, waves))));
  const { out, err } = await plan(lab, site("s-2"));
  expect(out.slice(2)).toEqual([
    "wave lab (sites: 1): s-1",
    "  then 2 people must approve wave lab",
    "wave rest (sites: 1): s-2",
    "  then 1 person must approve wave rest",
    'The run needs an approval of wave "lab", so the time of its end is not known.',
  ]);
  expect(err).toEqual([
    "warning: the approval of wave rest protects no site: it is asked for after the last wave; to approve before rest, put `approve` on wave lab",
  ]);
  expect((await plan(lab)).err).toEqual([
    expect.stringContaining("wave lab protects no site: it is asked for after the last wave"),
    expect.stringContaining("wave rest protects no site: the wave has no sites"),
  ]);
});

test("the plan of a removal names no version", async () => {
  const world = new HubLab();
  onTestFinished(() => world.end());
  world.addSite("s-1", { ring: "lab" });
  world.publish(1, undefined, { remove: true, files: [] });
  await world.start();
  await world.pass(3);
  const file = "kind: Rollout/v1\nbundle: pos\nversion: 1.0.0\nsites: {}\n";
  const { out } = await skerry(...(await planArguments(exportFleet(world.hub.read()), file)));
  expect(out[0]).toMatch(/^the removal of pos: sites: /);
  expect(out.join("\n")).not.toContain("1.0.0");
});

test("a lane changes the waves and the forecast only of its own version", async () => {
  const sites = Array.from({ length: 40 }, (_, index) => site(`s-${index}`));
  const windows = 'windows: [{ cron: "0 2 * * *", for: 1h, zone: UTC }]';
  const planWith = async (lane: string) => {
    const file = `kind: Rollout/v1\nbundle: pos\nversion: 1.0.0\nsites: {}\n${windows}\n${lane}`;
    const { out } = await skerry(...(await planArguments(fleet(sites), file)));
    // The sites of a wave depend on the bytes of the file.
    return out.map((line) => line.replace(/\): .*/, ")"));
  };
  const emergency = await planWith("lane: emergency\n");
  expect(emergency.join("\n")).toMatch(/waves: 1,.*this is an emergency/s);
  expect(await planWith("lane: emergency\nlaneVersion: 1.0.0\n")).toEqual(emergency);
  expect(await planWith("lane: emergency\nlaneVersion: 0.9.0\n")).toEqual(await planWith(""));
});
