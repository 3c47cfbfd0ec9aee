import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { joinWords } from "../../shared/crypto/join-words.ts";
import { until } from "../lab/demo/stage.ts";
import { Undo } from "../lab/demo/undo.ts";
import { type JoinStage, joinStage } from "../lab/join/stage.ts";

/** New sites join a real hub over TLS, and the operator accepts them with the real command. */

const LONG_MS = 240_000;
const SITES = 50;
const DIST = join(import.meta.dirname, "../../dist");

const undo = new Undo();
let stage: JoinStage;

beforeAll(async () => {
  stage = await joinStage(undo);
}, LONG_MS);
afterAll(() => undo.all(), LONG_MS);

const KEY = ["--key", "../keys/site"];
const accept = ["site", "accept", "--batch", "stores-7", ...KEY];

test("50 sites join with one file, and `accept` goes on after it was killed", { timeout: LONG_MS }, async () => {
  const ids = Array.from({ length: SITES }, (_, index) => `s-${index + 1}`);
  const rows = ids.map((id) => `${id},PF-${id},pos,north\n`);
  writeFileSync(join(stage.dir, "stores.csv"), `site,serial,bundles,region\n${rows.join("")}`);
  const created = await stage.skerry("join", "create", "stores-7", "--from", "../stores.csv", "--for", "30d");
  expect(created).toMatchObject({ code: 0, out: expect.stringContaining("joins/stores-7.yaml") });
  expect(statSync(join(stage.fleet.dir, "joins/stores-7.yaml")).mode & 0o077).toBe(0);

  const machines = new Map(ids.map((id) => [id, { ...stage.newMachine(), serial: `PF-${id}` }]));
  const ask = (id: string) => stage.ask("joins/stores-7.yaml", machines.get(id) ?? {});
  for (const id of ids) expect(await ask(id)).toEqual({ status: 200, answer: { state: "waiting" } });

  const killed = spawn(process.execPath, [join(DIST, "skerry.js"), ...accept], {
    cwd: stage.fleet.dir,
    env: stage.env,
  });
  const ended = once(killed, "exit");
  while (killed.exitCode === null && !existsSync(join(stage.fleet.dir, "sites/s-10.json"))) {
    await new Promise((resolve) => setTimeout(resolve, 1));
  }
  killed.kill("SIGKILL");
  await ended;
  expect((await ask("s-1")).answer).toEqual({ state: "waiting" });

  const { code, out, err } = await stage.skerry(...accept);
  expect([code, err]).toEqual([0, ""]);
  expect(out).toContain("signed site records: 50");
  await until("the hub has accepted all of them", LONG_MS, async () => {
    const answers = await Promise.all(ids.map(ask));
    return answers.every(({ answer }) => answer["state"] === "accepted");
  });
  expect(await stage.fleet.git("status", "--porcelain")).toBe("");
  expect(await stage.skerry(...accept)).toMatchObject({ code: 0, out: expect.stringContaining("no site to accept") });
  expect((await stage.skerry("join", "ls")).out).toContain("50 of 50");
});

test("a machine without a join file is accepted by its words, replaced and retired", { timeout: LONG_MS }, async () => {
  const machine = { ...stage.newMachine(), site: "shop-1", hostname: "box" };
  const isAccepted = async () => (await stage.ask(null, machine)).answer["state"] === "accepted";
  expect(await isAccepted()).toBe(false);
  writeFileSync(join(stage.dir, "one.csv"), "site,bundles,region,Display name\nshop-1,pos base,south,Köln Süd\n");
  const words = joinWords({ fleet: "demo", root: stage.fleet.rootDigest, ...machine });
  expect((await stage.skerry("site", "ls", "--waiting")).out).toContain(words);
  const byWords = (text: string, ...flags: string[]) =>
    stage.skerry("site", "accept", "shop-1", "--words", text, "--from", "../one.csv", ...KEY, ...flags);
  expect(await byWords("abandon ability able")).toMatchObject({
    code: 1,
    err: expect.stringContaining("none of the 1 machines that ask to be shop-1 has these words"),
  });
  const pushedSites = () => stage.fleet.git("ls-tree", "--name-only", "origin/main", "sites/");
  expect(await pushedSites()).not.toContain("s-1.json");
  expect(await byWords(words, "--push")).toMatchObject({ code: 0, err: "" });
  expect(await pushedSites()).toContain("shop-1.json");
  await until("the hub has read the record", LONG_MS, isAccepted);

  writeFileSync(join(stage.dir, "one.csv"), "site,bundles\nshop-1,pos\n");
  const create = ["join", "create", "spare", "--from", "../one.csv", "--for", "1d", "--each"];
  expect(await stage.skerry(...create)).toMatchObject({ code: 0, err: "" });
  // The new machine needs the rights for all bundles of the record.
  expect(readFileSync(join(stage.fleet.dir, "joins/spare/shop-1.yaml"), "utf8")).toContain("- base");
  expect(await stage.skerry("site", "replace", "shop-1", ...KEY)).toMatchObject({ code: 3 });
  const next = { ...stage.newMachine(), site: "shop-1", hostname: "new-box" };
  await stage.ask("joins/spare/shop-1.yaml", next);
  // A used file.
  expect(await stage.ask("joins/spare/shop-1.yaml", { site: "shop-1" })).toMatchObject({ status: 403 });
  expect((await stage.skerry("site", "accept", "--batch", "spare", ...KEY)).out).toContain("skerry site replace");
  expect(await stage.skerry("site", "replace", "shop-1", ...KEY)).toMatchObject({ code: 0, err: "" });
  const record = async () => JSON.parse(await stage.fleet.git("show", "HEAD:sites/shop-1.json")) as object;
  expect(await record()).toMatchObject({ number: 2, reportKeys: [next.reportKey], labels: { region: "south" } });
  expect(await record()).toMatchObject({ values: { "skerry-site": { NAME: "Köln Süd", HOSTNAME: "new-box" } } });

  await until("no machine waits", LONG_MS, async () => {
    const { out } = await stage.skerry("site", "ls", "--waiting");
    return !out.includes("new-box") && !out.includes(words);
  });
  expect(await stage.skerry("site", "replace", "shop-1", ...KEY)).toMatchObject({ code: 0, err: "" });
  // The old machine asks again, and does not get the site back.
  await stage.ask(null, { ...machine, hostname: "stolen" });
  const again = await stage.skerry("site", "replace", "shop-1", "--words", words, "--with-secrets", ...KEY);
  expect(again.out).toContain("it was replaced before");

  expect(await stage.skerry("site", "retire", "shop-1", "--reason", "closed", ...KEY)).toMatchObject({ code: 0 });
  expect(await record()).toMatchObject({ number: 3, reportKeys: [next.reportKey], retired: true });
});

test("no join file is written while the hub does not answer", { timeout: LONG_MS }, async () => {
  await stage.restartHub(async () => {
    const failed = await stage.skerry("join", "create", "s-99");
    expect(failed).toMatchObject({ code: 1, err: expect.stringContaining("cannot reach the hub") });
  });
  expect(existsSync(join(stage.fleet.dir, "joins/s-99"))).toBe(false);
  expect(await stage.skerry("join", "create", "s-99")).toMatchObject({ code: 0 });
});
