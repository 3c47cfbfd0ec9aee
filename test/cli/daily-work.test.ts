import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "csv-parse/sync";
import { afterAll, beforeAll, expect, test } from "vitest";
import { parse as parseYaml } from "yaml";
import type { CliContext } from "../../cli/context.ts";
import { printSites } from "../../cli/inspect/site-table.ts";
import { VERSION } from "../../shared/version.ts";
import { type DailyFleet, dailyFleet } from "./daily-fleet.ts";

/** The questions that an operator asks each day, to a hub with its real engine, store and API. */

const FAILURE = "CrashLoopBackOff: container till exited with code 3, in apps/v1 Deployment shop/till";
const SOAKING = 'Wave "north" has soaked for 27 s of 10 min. 1 of 2 sites is updated and healthy';
const WAITS = `waits for wave rest of pos-2, which brings 1.1.0. ${SOAKING}`;

let fleet: DailyFleet;
beforeAll(async () => {
  fleet = await dailyFleet();
});
afterAll(() => fleet.end());

async function answer(command: string): Promise<string[]> {
  const { code, out, err } = await fleet.skerry(...command.split(" "));
  expect([command, code, err]).toEqual([command, 0, []]);
  return out;
}

async function sitesIn(command: string): Promise<string[]> {
  return (await answer(command)).slice(1).map((line) => line.split(" ")[0] ?? "");
}

test("which sites run what?", async () => {
  expect(await answer("site ls")).toEqual([
    "SITE  STATE        BUNDLES             DETAILS",
    "s-1   healthy      pos 1.1.0           -",
    `s-2   rolled back  pos 1.0.0 -> 1.1.0  failed with 1.1.0: ${FAILURE}`,
    "s-3   healthy      pos 1.1.0           -",
    `s-4   offline      pos 1.0.0           has been offline since 09:00; ${WAITS}`,
    `s-5   healthy      pos 1.0.0           ${WAITS}`,
  ]);
  expect(await sitesIn("site ls --selector region=south,ring!=lab")).toEqual(["s-4", "s-5"]);
  expect(await sitesIn("site ls --version 1.1.0")).toEqual(["s-1", "s-3"]);
  expect(await sitesIn("site ls --version base@1.1.0")).toEqual([]);
  expect((await answer("site ls -o wide"))[1]).toMatch(/^s-1 +healthy +online .* region=north,ring=lab +pos 1\.1\.0/);
  expect(await fleet.skerry("site", "ls", "--state", "sick")).toMatchObject({
    code: 2,
    err: [expect.stringMatching(/^usage: --state sick is not a state; use retired, offline/)],
  });
});

test("why does s-2 not update?", async () => {
  expect(await answer("site show s-2")).toEqual([
    "site            s-2",
    "state           rolled back",
    "warning         has rolled back from pos 1.1.0 to 1.0.0: CrashLoopBackOff: container till exited with code 3, in apps/v1 Deployment shop/till",
    "to do           Release a fix, or repair the site and run `skerry site retry s-2 --reason TEXT`.",
    "labels          region=north,ring=shop",
    "connection      online, last heard 09:01",
    `agent           ${VERSION}`,
    "site record     1, for the bundles pos*",
    "",
    "bundle          pos 1.0.0, rolled back since 09:00; should run 1.1.0",
    `  status        failed with 1.1.0: ${FAILURE}`,
    "  objects       1 of 1 healthy, 0 changed by others",
    `  last failure  09:01 with 1.1.0: unhealthy: ${FAILURE}`,
    "",
    "objects:",
    "  Deployment shop/till   healthy: someone changed it, and the agent is undoing that",
    "    Pod till-7f6b-q8mzt  Running, 1 of 1 ready, 2 restarts",
    "  Service shop/till      healthy",
    "",
    "last events:",
    `2026-11-02 09:01:00  failed     pos 1.1.0: unhealthy: ${FAILURE}`,
  ]);
  expect((await fleet.skerry("site", "show", "s-22")).err).toEqual([
    "not-found: the hub has no site s-22; did you mean s-2? Else see `skerry site ls`, also with --waiting",
  ]);
});

test("what changed last night, and who did it?", async () => {
  const events = await answer("fleet events --since 30m");
  expect(events.map((line) => line.slice(21))).toEqual([
    "run        pos-2 planned: pos 1.1.0 for 5 sites in 3 waves; committed by Ada <ada@example.com>",
    "run        pos-1 superseded by pos-2",
    "run        pos-2: wave lab opened",
    "run        pos-2: wave north opened",
    "run        unhealthy: s-2: pos-2: 1.1.0 failed and was rolled back",
    `failed     s-2: pos 1.1.0: unhealthy: ${FAILURE}`,
  ]);
  expect(await answer("fleet events --since 30m --site s-2")).toEqual(events.slice(-1));
  expect(await answer("fleet events --since 30m --who ada")).toEqual(events.slice(0, 1));
  expect(await answer("fleet events --since 2026-11-02T09:02:00Z")).toEqual(["no events"]);
  expect(await fleet.skerry("fleet", "events", "--since", "yesterday")).toMatchObject({
    code: 2,
    err: [expect.stringMatching(/^usage: --since yesterday is not a duration, a day or a time; write 12h/)],
  });
});

test("a list for my boss", async () => {
  const csv = (await answer("site ls -o csv")).join("\r\n");
  const rows: Record<string, string>[] = parse(csv, { columns: true });
  expect(rows).toHaveLength(5);
  expect(rows[3]).toMatchObject({
    site: "s-4",
    "site state": "offline",
    region: "south",
    pos: "1.0.0",
    "why not": `has been offline since 2026-11-02 09:00 UTC; ${WAITS}`,
  });
  const json = JSON.parse((await answer("site ls -o json")).join("\n"));
  expect(parseYaml((await answer("site ls -o yaml")).join("\n"))).toEqual(json);
});

test("a label and a bundle never take the name of another column of the CSV", async () => {
  const [site] = JSON.parse((await answer("site ls -o json")).join("\n"));
  const bundles = ["agent", "region"].map((bundle) => ({ ...site.bundles[0], bundle }));
  const lines: string[] = [];
  const context = { print: (rows: string[]) => lines.push(...rows) } as unknown as CliContext;
  printSites(context, [{ ...site, labels: { site: "x", region: "north" }, bundles }], "csv");
  expect(parse(lines.join("\n"), { columns: true })).toMatchObject([
    {
      site: "s-1",
      agent: VERSION,
      region: "north",
      "label site": "x",
      "bundle agent": "1.1.0",
      "bundle region": "1.1.0",
    },
  ]);
});

test("what would 1.0.0 change?", async () => {
  const file = "kind: Rollout/v1\nbundle: pos\nversion: 1.0.0\nsites: { region: south }\nwaves: [{ name: all }]\n";
  writeFileSync(join(fleet.folder, "pos.yaml"), file);
  expect(await answer("rollout plan pos.yaml")).toEqual([
    "pos 1.0.0: sites: 2, waves: 1, left out: 0",
    "wave all (sites: 2): s-5 s-4",
  ]);
});

test("which shops fail?", async () => {
  expect(await sitesIn("site ls --state failed,unhealthy")).toEqual(["s-2"]);
  expect(await sitesIn("site ls --state crashing,offline")).toEqual(["s-4"]);
  expect(await sitesIn("site ls --state rolled-back")).toEqual(["s-2"]);
  expect((await fleet.skerry("site", "ls", "--state", "rolled back")).out).toHaveLength(2);
  expect(await sitesIn("site ls --cause rolled-back,offline")).toEqual(["s-2", "s-4"]);
  expect(await sitesIn("site ls --offline-for 1s")).toEqual(["s-4"]);
  expect(await sitesIn("site ls --offline-for 7d")).toEqual([]);
});

test("where is 1.0.0 still?", async () => {
  expect(await sitesIn("bundle where pos@1.0.0")).toEqual(["s-2", "s-4", "s-5"]);
  expect(await answer("bundle where pos@0.9.0")).toEqual(["no site runs pos@0.9.0"]);
});

test("who committed, approved and pressed?", async () => {
  await answer("rollout pause pos --reason tills --who bob");
  await answer("rollout resume pos --reason done --who bob");
  expect(await answer("rollout history pos")).toEqual([
    "pos-2    1.1.0, rolling since 09:00, 2 of 5 sites",
    `         ${SOAKING}.`,
    "  09:00  Ada <ada@example.com> committed it in 7d2e5b400",
    "  09:01  pos-2 paused by bob (by the hub's token): tills",
    "  09:01  pos-2 resumed by bob (by the hub's token): done",
    "",
    "pos-1    1.0.0, completed, superseded since 09:00, 5 of 5 sites",
    "  08:00  Ada <ada@example.com> committed it in 1f0c9a700",
  ]);
  expect(await answer("rollout history pos --last 1")).toHaveLength(5);
});

test("who is allowed to do that?", async () => {
  expect(await answer("who-can approve")).toEqual([
    "WHO                     ROLES",
    "eve                     operator, approver for bundles pos* at sites region=south",
    "kim                     admin",
    "members of night-shift  approver",
    "Nobody can approve a run that they started, or whose commit they wrote.",
  ]);
  expect(await answer("who-can approve --rollout pos --site s-1")).toEqual([
    "WHO                     ROLES",
    "kim                     admin",
    "members of night-shift  approver",
    "Nobody can approve a run that they started, or whose commit they wrote.",
  ]);
});

test("stop everything", async () => {
  expect(await answer("fleet pause --reason tills --who bob")).toEqual([
    "paused: pos-2",
    "new rollouts start paused, until `skerry fleet resume`",
  ]);
  expect(await answer("fleet status")).toContain("    All rollouts were paused by bob (by the hub's token): tills");
  expect(await answer("fleet resume --reason done --who ada")).toEqual([
    "resumed: pos-2",
    "ended the pause by bob (by the hub's token): tills",
  ]);
  expect(await fleet.skerry("fleet", "resume", "--reason", "again", "--who", "ada")).toMatchObject({
    code: 1,
    err: [expect.stringMatching(/^busy: the fleet is not paused; see `skerry rollout ls`/)],
  });
});

test("the same request changes nothing the second time, and the answer says so", async () => {
  const warning = expect.stringMatching(/^warning: nothing was changed, because you sent this request before; /);
  const resume = (...what: string[]) => fleet.skerry(...what, "--reason", "go on", "--who", "ada");
  await answer("fleet pause --reason tills --who bob");
  await answer("rollout pause pos --reason prices --who bob");
  const stillPaused = expect.stringMatching(/pos-2 is still paused.*tills.*A further resume needs another --reason/);
  expect(await resume("rollout", "resume", "pos")).toMatchObject({
    code: 1,
    out: [
      expect.stringMatching(/paused by bob .*: tills/),
      "pos-2: ended the pause by bob (by the hub's token): prices",
    ],
    err: [stillPaused],
  });
  expect(await resume("rollout", "resume", "pos")).toEqual({
    code: 1,
    out: [expect.stringMatching(/paused by bob .*: tills/)],
    err: [warning, stillPaused],
  });
  expect(await resume("fleet", "resume")).toEqual({
    code: 0,
    out: ["resumed: pos-2", expect.stringMatching(/^ended .*: tills$/)],
    err: [],
  });
  expect(await resume("rollout", "resume", "pos")).toMatchObject({ code: 0, err: [warning] });
  expect(await resume("fleet", "resume")).toEqual({ code: 0, out: [], err: [warning] });
});

test("plan a freeze, and cancel it", async () => {
  const plan = "fleet pause --from 2026-12-20 --until 2027-01-04T06:00+01:00 --reason holidays --who bob";
  const freeze = "from 20 Dec 00:00 until 4 Jan 05:00, by bob (by the hub's token): holidays";
  expect(await answer(plan)).toEqual([`freeze ${freeze}`]);
  expect(await answer("fleet status")).toContain(
    "    From 20 Dec 00:00 until 4 Jan 05:00, by bob (by the hub's token): holidays",
  );
  expect(await answer("fleet resume --freeze 2026-12-24 --reason moved --who bob")).toEqual([
    `cancelled the freeze ${freeze}`,
  ]);
  expect((await answer("fleet status")).join()).not.toContain("freeze");
});

test("a freeze from now on needs no person, and outlasts the pause of an incident", async () => {
  expect((await answer("fleet pause --until 2h --reason sale --who bob"))[0]).toBe("paused: pos-2");
  expect((await answer("fleet status")).join()).not.toContain("1.1.0 is paused");
  await answer("fleet pause --reason tills --who ada");
  expect((await answer("fleet resume --reason done --who ada"))[0]).toMatch(/^the fleet stays paused by bob .*: sale$/);
  expect(await answer("fleet resume --reason early --who ada")).toEqual([
    "resumed: pos-2",
    expect.stringMatching(/^cancelled the freeze from \d\d:\d\d until [\w ]*\d\d:\d\d, by bob .*: sale$/),
  ]);
});

test("in a terminal, resume asks before it ends a freeze, and only then", async () => {
  const resume = (reason: string, reply: string) =>
    fleet.skerryInTerminal(reply, "fleet", "resume", "--reason", reason, "--who", "ada");
  await answer("fleet pause --until 3h --reason inventory --who bob");
  await answer("fleet pause --reason printers --who ada");
  expect(await resume("mended", "")).toMatchObject({ code: 0, err: [] });
  for (const reply of ["", "no"]) {
    expect(await resume("once more", reply)).toEqual({
      code: 1,
      out: [],
      err: [
        expect.stringMatching(
          /^warning: this ends the freeze from \d\d:\d\d until [\w ]*\d\d:\d\d, by bob .*: inventory$/,
        ),
        "End the freeze, and let all rollouts continue? [y/N] ",
        "nothing was changed: the fleet stays frozen",
      ],
    });
  }
  expect(await answer("fleet status")).toContainEqual(
    expect.stringMatching(/^ +All rollouts were paused .*: inventory$/),
  );
  expect((await resume("counted", "y")).out).toEqual([
    "resumed: pos-2",
    expect.stringMatching(/^cancelled .*: inventory$/),
  ]);
});

test.each([
  ["--until 2027-02-30", 2, "--until 2027-02-30 is not a day"],
  ["--from 2026-12-20T18:00", 2, "a time with its zone"],
  ["--until 99999999d", 2, "is not a day"],
  ["--until 2020-01-01", 1, "would end in the past: the clock of the hub shows 2026-11-02"],
  ["--from 2027-01-04 --until 2026-12-20", 1, "must begin before it ends"],
])("a freeze with %s is refused", async (flags, code, words) => {
  const result = await fleet.skerry("fleet", "pause", ...flags.split(" "), "--reason", "x", "--who", "bob");
  expect(result).toMatchObject({ code, err: [expect.stringContaining(words)] });
});

test("hold a site, and see which ones are held", async () => {
  const held = "stocktaking (bob (by the hub's token), at the hub)";
  expect(await answer("site hold s-5 --reason stocktaking --who bob")).toEqual([
    "s-5: begins no update until it is released; an update that has begun goes on",
  ]);
  const sites = await answer("site ls");
  expect(sites.at(-1)).toBe(`s-5   healthy      pos 1.0.0           is held, and gets 1.1.0 after that: ${held}`);
  const status = await answer("fleet status");
  expect(status.join("\n")).toMatch(/held from the hub .*: s-5\n +stocktaking /);
  expect(await answer("site release s-5 --reason done --who bob")).toEqual([
    "s-5: may begin updates again; this has ended the hold by bob (by the hub's token): stocktaking",
  ]);
  expect((await answer("fleet status")).join()).not.toContain("held");
});

test("what needs me, and is anything about to run out?", async () => {
  const lines = await answer("fleet status");
  expect(lines).toEqual([
    "shops: 1 site has rolled back from pos 1.1.0 to 1.0.0.",
    "5 sites: 3 healthy, 1 offline, 1 rolled back",
    "",
    "! 1 site has rolled back from pos 1.1.0 to 1.0.0 (for 27 s): s-2",
    `    ${FAILURE}`,
    "    Release a fix, or repair the site and run `skerry site retry s-2 --reason TEXT`.",
    "· The join files of autumn end on 12 Nov at 00:00",
    "    Create new ones if machines still have to join.",
    "",
    "pos  1.1.0  2 of 5; next step at 09:10",
    "",
    "The hub works.",
  ]);
  const status = JSON.parse((await answer("fleet status -o json")).join("\n"));
  expect(status).toMatchObject({
    sites: 5,
    states: { "rolled-back": 1 },
    attention: [{ reason: expect.stringContaining("s-2") }],
  });
});

test("a crash is an event of its own kind", async () => {
  const words = "container till was killed for its memory (OOMKilled, exit code 137)";
  await fleet.lab.site("s-3").event({ number: 1, at: "2026-11-02T08:00:00Z", kind: "crashed", bundle: "pos", words });
  await fleet.lab.settle();
  expect((await answer("fleet events --site s-3")).at(-1)).toMatch(/ crashed +s-3: pos: container till was killed/);
  const events = JSON.parse((await answer("fleet events --site s-3 -o json")).join("\n"));
  expect(events.at(-1)).toMatchObject({ kind: "crashed", words });
});
