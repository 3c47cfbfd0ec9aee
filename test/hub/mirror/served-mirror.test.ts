import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { fleetView } from "../../../hub/views/fleet/fleet-view.ts";
import { imagePath } from "../../../shared/images/image-layout.ts";
import { waitFor } from "../../support/wait.ts";
import { imageOfVersion, MirrorLab } from "./mirror-lab.ts";

const by = { who: "ada", reason: "test" };
const STRICT = "site: { deadline: 60s }\nfailure: { then: revertAll }\n";
const TWO_WAVES = "waves: [{ name: lab, sites: { ring: lab }, soak: 60s }, { name: rest }]\n";
let lab: MirrorLab;

beforeEach(async () => {
  lab = new MirrorLab();
  lab.addSite("s-1", { ring: "lab" });
  lab.addSite("s-2", { ring: "shop" });
  lab.release(1);
  await lab.start();
  await lab.play(3);
});

afterEach(() => lab.end());

const lastRun = () => fleetView(lab.hub.read()).runs.at(-1);
const remove = (path: string) => rmSync(join(lab.folder, path), { recursive: true, force: true });
const layerOf = (version: number) => imagePath.blob(imageOfVersion(version).layers.at(-1)?.digest ?? "");

/** A folder in the place of a file stops the write at that file, even for root. */
function obstruct(path: string): void {
  remove(path);
  mkdirSync(join(lab.folder, path), { recursive: true });
}

test.each<[string, () => unknown]>([
  ["the index cannot be written", () => obstruct("index.json")],
  ["Git fails after each poll", () => (lab.sourceOfMirror.manifest = () => Promise.reject(new Error("cut off")))],
])("a release waits without failing while %s", async (_, breakMirror) => {
  breakMirror();
  lab.release(2, { rules: STRICT });
  await lab.play(4, 60_000);
  expect(lab.assigned()).toEqual(["1.0.0", "1.0.0"]);
  expect(lab.served.facts()).toMatchObject({ failure: expect.any(String), lacks: ["pos 2.0.0"] });
  expect(lastRun()).toMatchObject({
    words: "Paused by hub: sites cannot download pos 2.0.0 from the hub's mirror.",
    next: expect.stringContaining("continues by itself"),
    verdict: { hasFailed: false, needsPerson: false },
  });
  for (const verb of ["resume", "promote"] as const)
    await expect(lab.hub.act({ run: "pos-2", verb, ...by })).rejects.toThrow("waits for the hub's mirror");

  remove("index.json");
  Object.assign(lab.sourceOfMirror, lab.repository.source);
  await lab.play(3);
  expect([lastRun()?.phase, ...lab.assigned()]).toEqual(["completed", "2.0.0", "2.0.0"]);
  expect(lab.served.facts()).toMatchObject({ failure: null, lacks: [] });
});

test("a person's pause outlasts the wait for the mirror, and ending it does not end that wait", async () => {
  obstruct("index.json");
  lab.release(2);
  await lab.play(1);
  for (const verb of ["pause", "resume", "pause"] as const) await lab.hub.act({ run: "pos-2", verb, ...by });
  remove("index.json");
  await lab.play(3);
  expect([lastRun()?.blockers, ...lab.assigned()]).toEqual([[{ kind: "person" }], "1.0.0", "1.0.0"]);
});

test("a run pauses before a site gets the answer for a damaged layer, and continues after an upload", async () => {
  lab.site("s-1").waits = true;
  lab.release(2, { rules: TWO_WAVES + STRICT });
  await lab.play(2);
  writeFileSync(join(lab.folder, layerOf(2)), "damaged");
  await lab.served.onRequest(layerOf(2));
  await lab.settle();
  expect(lastRun()?.blockers).toEqual([{ kind: "mirror" }]);
  expect(lab.served.facts().lacks).toEqual([expect.stringContaining("the image till:2 of pos 2.0.0")]);
  await lab.play(4, 60_000);
  expect(lastRun()?.verdict?.hasFailed).toBe(false);

  lab.upload(imageOfVersion(2));
  lab.site("s-1").waits = false;
  await lab.play(6, 30_000);
  expect([lastRun()?.phase, ...lab.assigned()]).toEqual(["completed", "2.0.0", "2.0.0"]);
});

test("a version whose images come from a registry does not wait", async () => {
  lab.release(2);
  remove("images");
  await lab.play(2);
  expect(lab.assigned()).toEqual(["2.0.0", "2.0.0"]);
});

test("a hub that starts with an empty mirror and without Git opens no further wave", async () => {
  lab.release(2, { rules: TWO_WAVES });
  await lab.play(2);
  await lab.kill();
  remove("");
  lab.repository.faults.cut = true;
  await lab.start();
  await lab.play(4, 60_000);
  expect(lab.assigned()).toEqual(["2.0.0", "1.0.0"]);
  lab.repository.faults.cut = false;
  await lab.play(3);
  expect(lab.assigned()).toEqual(["2.0.0", "2.0.0"]);
});

test("a new site waits for the stable version, and people see why", async () => {
  remove(layerOf(1));
  lab.addSite("s-3", { ring: "shop" });
  await lab.play(3);
  expect(lab.site("s-3").version("pos")).toBeUndefined();
  expect(fleetView(lab.hub.read()).sites.at(-1)?.behind).toMatchObject([{ reason: "mirror", needsPerson: false }]);
  lab.upload(imageOfVersion(1));
  await lab.play(3, 60_000);
  expect(lab.site("s-3").version("pos")).toBe("1.0.0");
});

test.each(["", "index.zst", "bundles/pos.zst", "bundles/pos/1.0.0", "bundles/pos/1.0.0/all.zst"])(
  "the hub notices that mirror/%s is lost, and writes it again although no site asks",
  async (path) => {
    remove(path);
    await lab.play(1);
    expect(lab.served.facts().lacks).toEqual(["pos 1.0.0"]);
    await lab.play(1);
    expect([lab.served.facts().lacks, await lab.mirrored()]).toEqual([[], [1]]);
  },
);

test.each<[string, () => unknown]>([
  ["rollout revert", () => lab.hub.act({ run: "pos-2", verb: "revert", ...by })],
  ["site revert", () => lab.hub.actOnSite({ site: "s-1", verb: "revert", bundles: ["pos"], ...by })],
  ["a file that steps back", () => lab.name(1)],
])("%s works while the mirror serves nothing", async (_, rollBack) => {
  lab.release(2);
  await lab.play(3);
  obstruct("index.zst");
  await lab.play(1);
  await rollBack();
  await lab.play(3);
  expect(lab.site("s-1").version("pos")).toBe("1.0.0");
  expect(lastRun()?.phase).not.toBe("paused");
});

test("a site record that the mirror cannot store reaches the site over MQTT", async () => {
  obstruct("sites/s-3.zst");
  lab.addSite("s-3", { ring: "shop" }, [], 2);
  await lab.play(3);
  await waitFor(() => expect(lab.served.facts().failure).not.toBeNull());
  expect(lab.site("s-3").relayed.at(-1)).toHaveProperty("record");
});
