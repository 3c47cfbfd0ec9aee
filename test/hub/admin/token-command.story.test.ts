import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { writeFileSync } from "node:fs";
import { userInfo } from "node:os";
import { dirname, join } from "node:path";
import { parse as parseCsv } from "csv-parse/sync";
import { expect, test } from "vitest";
import { parse as parseYaml } from "yaml";
import { trackTokens } from "../../../hub/process/track-tokens.ts";
import { sqliteStore } from "../../../hub/store/sqlite.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { noJournal } from "../../../shared/ports.ts";
import { FakeClock } from "../../support/clock.ts";
import { quiet } from "../../support/quiet-log.ts";
import { temporaryFile } from "../../support/temporary-file.ts";

const MAIN = join(import.meta.dirname, "../../../dist/skerry-hub.js");

function hubOf() {
  const config = temporaryFile("hub.yaml");
  const lines = ["fleet: shops", "dataDir: data", `root: { digest: ${"a".repeat(64)} }`, "assignKey: assign"];
  lines.push('repository: { git: "https://git.example.com/fleet.git" }', "mqtt: { port: 0 }", "http: { port: 0 }");
  writeFileSync(config, lines.join("\n"));
  const run = (...args: string[]) => {
    const { status, stdout, stderr } = spawnSync(process.execPath, [MAIN, "token", ...args, "--config", config]);
    return { status, out: stdout.toString(), err: stderr.toString() };
  };
  const store = () => sqliteStore({ file: join(dirname(config), "data/hub.db"), journal: noJournal });
  return { run, store, config };
}

test("a token ends after --for, and its last use is listed", async () => {
  const { run, store } = hubOf();
  expect(run("create", "--name", "ada", "--role", "viewer", "--for", "soon").status).toBe(2);
  const token = run("create", "--name", "ada", "--role", "viewer", "--for", "2d").out.trim();
  const hash = createHash("sha256").update(token).digest("hex");
  const clock = new FakeClock(Date.now());
  const ofHub = trackTokens(store(), { clock, log: quiet });
  clock.advance(47 * 3_600_000);
  expect(await ofHub.findPerson(hash)).toMatchObject({ name: "ada" });
  const lastUse = formatTimestamp(clock.now());
  clock.advance(2 * 3_600_000);
  expect(await ofHub.findPerson(hash)).toBeNull();
  await ofHub.close();
  expect(run("ls").out).toContain(`  last used ${lastUse}  ends `);
});

test("a token is shown once, stored as a hash, listed, and revoked; the events record it", async () => {
  const { run, store } = hubOf();
  const made = run("create", "--name", "ada", "--role", "operator,approver", "--email", "Ada@example.com");
  expect(made.status).toBe(0);
  const token = made.out.trim();
  expect(token).toMatch(/^skerry_[\w-]{43}$/);
  const open = store();
  const hash = createHash("sha256").update(token).digest("hex");
  const expected = { name: "ada", roles: ["operator", "approver"], emails: ["ada@example.com"] };
  expect(await open.findPerson(hash)).toMatchObject(expected);
  const listed = run("ls").out;
  expect(listed).toMatch(/^ada {2}operator,approver {2}\S+Z {2}ada@example.com\n$/);
  expect(listed).not.toContain(token);
  expect(run("create", "--name", "ada", "--role", "viewer")).toMatchObject({
    status: 1,
    err: expect.stringContaining("ada has a token already"),
  });
  expect(run("revoke", "ada").status).toBe(0);
  expect(await open.findPerson(hash)).toBeNull();
  expect(run("revoke", "ada")).toMatchObject({ status: 1, err: expect.stringContaining("ada has no token") });
  const events = (await open.events({ limit: 9 })).map(({ event: { words } }) => words);
  expect(events).toEqual(["token of ada revoked", "token created for ada, operator and approver"]);
  const rows = await open.audit({ limit: 9 });
  expect(rows.map(({ by, action, target }) => [by, action, target])).toEqual([
    ["command", "revoke-token", "token ada"],
    ["command", "create-token", "token ada"],
  ]);
  expect(rows[1]).toMatchObject({ who: userInfo().username, after: { roles: ["operator", "approver"] } });
  await open.close();
});

test("a role can be limited to bundles and sites", async () => {
  const { run, store } = hubOf();
  const made = run(
    "create",
    "--name",
    "north",
    "--role",
    "operator",
    "--bundles",
    "pos*, kiosk",
    "--sites",
    "team=north",
  );
  expect(made.err).toContain("token created for north, operator, bundles pos*,kiosk, sites team=north");
  expect(run("ls").out).toMatch(/^north {2}operator {2}\S+Z {2}bundles pos\*,kiosk {2}sites team=north\n$/);
  const open = store();
  const [person] = await open.listPeople();
  await open.close();
  const sites = { matchExpressions: [{ key: "team", operator: "In", values: ["north"] }] };
  expect(person).toMatchObject({ bundles: ["pos*", "kiosk"], sites });
});

test("token ls prints each format, and never the hash", () => {
  const { run } = hubOf();
  run("create", "--name", "no", "--role", "viewer", "--sites", "team=north", "--for", "2d");
  const time = expect.stringMatching(/^\d{4}-.*Z$/);
  const texts = { name: "no", sites: "team=north", createdAt: time, until: time };
  const tokens = [{ ...texts, roles: ["viewer"], bundles: null, emails: [], usedAt: null }];
  expect(JSON.parse(run("ls", "-o", "json").out)).toEqual(tokens);
  expect(parseYaml(run("ls", "-o", "yaml").out, { version: "1.1" })).toEqual(tokens);
  expect(parseCsv(run("ls", "-o", "csv").out, { columns: true })).toMatchObject([texts]);
  expect(run("ls", "-o", "wide").out).toMatch(/^no {2}viewer /);
});

test("a data folder that cannot be created is named, with what to do", () => {
  const { run, config } = hubOf();
  writeFileSync(join(dirname(config), "data"), "");
  expect(run("ls")).toMatchObject({ status: 1, err: expect.stringMatching(/config: the data folder .*set `dataDir`/) });
});

test.each([
  [["ls", "-o", "xml"], "wide, json, yaml, csv"],
  [["create", "--name", "ada", "--role", "viewer", "--bundles", "*pos"], "--bundles *pos is not valid"],
  [["create", "--name", "ada", "--role", "viewer", "--sites", "a=b=c"], "is not a label selector"],
  [["create", "--name", "Ada Lovelace", "--role", "viewer"], "is not valid"],
  [["create", "--name", "ada", "--role", "king"], "use viewer, operator, approver, admin"],
  [["create", "--name", "ada"], "--role"],
])("refuses %j", (args, words) => {
  expect(hubOf().run(...args)).toMatchObject({ status: 2, err: expect.stringContaining(words) });
});
