import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import type { FleetMember } from "../../hub/fleet/site.ts";
import { findCommits } from "../../hub/views/bundles/find-commits.ts";
import { limitedHub } from "../../hub/views/limited/limited-hub.ts";
import { pastOfSite } from "../../hub/views/sites/site-past.ts";
import { formatTimestamp, shortenDigest } from "../../shared/contract/documents/schema-types.ts";
import type { VersionRef } from "../../shared/source/source.ts";
import { DAY, HOUR, OnCallLab } from "../hub/views/on-call-lab.ts";
import { operator } from "./daily-fleet.ts";

const PAGE = readFileSync(join(import.meta.dirname, "../../docs/operate/on-call.md"), "utf8");
const [MERGE = "", BUILT = "", ROLLED_OUT = "", OTHER = ""] = ["7d2e5b4", "1f0c9a7", "c41d8e2", "90ab3f6"].map((id) =>
  id.padEnd(40, "0"),
);
const ADA = { name: "Ada", email: "ada@example.com" };
const CARRIER = ["s-1", "s-2", "s-3", "s-4"];

/**
 * Last night, four of ten shops were offline. This morning, Ada's merge has reached the north after
 * Bob's approval, and the south follows tonight. Shop 10 is offline.
 */
async function morning(): Promise<OnCallLab> {
  const lab = await OnCallLab.withSites(10);
  const update = (run: string, number: number) => {
    const event = {
      at: formatTimestamp(lab.clock.now()),
      bundle: "pos",
      digest: shortenDigest(lab.run(run).run.target.digest),
    };
    return lab
      .site("s-3")
      .event({ ...event, number, kind: "applying" }, { ...event, number: number + 1, kind: "committed" });
  };
  await update("pos-1", 1);
  await lab.restart(18 * HOUR);
  await lab.cut(...CARRIER);
  await lab.wait(180, 60);
  await lab.mend(...CARRIER);
  await lab.wait(1);
  await lab.restart(3 * HOUR);

  const { source } = lab.repository;
  const { versions } = source;
  const commits: Omit<VersionRef, "branch">[] = [
    { id: ROLLED_OUT, version: "Roll out pos 1.1.0", links: { causes: [["pos", MERGE]] } },
    { id: BUILT, version: "Release pos 1.1.0" },
    { id: OTHER, version: "Correct the README" },
    { id: MERGE, version: "Merge pull request #12", links: { title: "Print the new VAT rates", causes: [] } },
  ];
  source.versions = async (head) =>
    head.startsWith("main") ? commits.map((commit) => ({ ...commit, branch: "main", author: ADA })) : versions(head);
  lab.publish(2, undefined, { source: { repo: "", commit: BUILT, path: "bundles/pos", inputs: {} } });
  for (const name of ["pos", "pos-south"])
    lab.repository.changed.set(`rollouts/${name}.yaml`, { commit: ROLLED_OUT, ...ADA });
  const site = { deadline: "1h", reportEvery: "1h" };
  await lab.push({
    pos: {
      version: "1.1.0",
      site,
      sites: { region: "north" },
      waves: [
        { name: "canary", take: 1, approve: 1 },
        { name: "rest", soak: "4h" },
      ],
    },
    "pos-south": {
      version: "1.1.0",
      site,
      sites: { region: "south" },
      after: [{ rollout: "pos" }],
      windows: [{ cron: "0 2 * * *", for: "3h", zone: "UTC" }],
      waves: [{ name: "all", soak: "1h" }],
    },
  });
  await lab.hub.act({ run: "pos-2", verb: "approve", wave: "canary", who: "bob", reason: "the tills work" });
  await lab.pass(3);
  await update("pos-2", 3);
  await lab.cut("s-10");
  await lab.wait(70, 35);
  return lab;
}

async function terminalOf(lab: OnCallLab): Promise<(command: string) => Promise<string>> {
  const { skerry, end } = await operator(lab, { columns: 100, hasColour: false });
  onTestFinished(() => end().then(() => lab.kill()));
  return async (command) => {
    const { out, err } = await skerry(
      ...Array.from(command.matchAll(/"([^"]*)"|(\S+)/g), ([, quoted, word = ""]) => quoted ?? word),
    );
    return [...out, ...err, ""].join("\n");
  };
}

test("one command answers each question of the guide, as the guide shows it", async () => {
  const lab = await morning();
  const skerry = await terminalOf(lab);
  const examples = [...PAGE.matchAll(/^```console\n\$ skerry (.*)\n([\s\S]*?)^```$/gm)];
  expect(examples).toHaveLength(5);
  for (const [, command = "", answer] of examples)
    expect(await skerry(command.replace("--reason", "--who ada --reason"))).toBe(answer);

  expect(await skerry("fleet events --since 12h")).toMatch(/incident +4 sites went offline together \(for 3 h/);
  expect(await skerry("fleet status")).toMatch(/02:00 +4 sites went offline together/);
  expect(await skerry("rollout ls --commit readme")).toContain("no version and no run");
  expect(await skerry("rollout ls --commit 1234567")).toContain("has read no commit");
  const foundBy = (bundle: string) =>
    findCommits("", limitedHub(lab.hub, [{ roles: ["viewer"], bundles: [bundle] }]).read(), true).commits.map(
      ({ id }) => id,
    );
  expect([foundBy("pos"), foundBy("cameras")]).toEqual([[ROLLED_OUT, BUILT, MERGE], []]);

  await lab.ask("revert", "pos-2");
  expect(await skerry("rollout ls --commit 7d2e5b4")).toMatch(
    /It was reverted or aborted in pos\. It runs at 0 of 10 /,
  );

  // A hotfix is built later, but from a folder that lacks the merge.
  lab.publish(3, undefined, { source: { repo: "", commit: ROLLED_OUT, path: "bundles/pos-hotfix", inputs: {} } });
  lab.repository.changed.clear();
  await lab.push({ pos: { version: "1.2.0", sites: { region: "north" } } });
  expect(lab.site("s-1").version("pos")).toBe("1.2.0");
  expect(await skerry("rollout ls --commit 7d2e5b4")).toContain("It runs at 0 of");
});

test("a command that changes something never takes a name that has the form of an id", async () => {
  const lab = await OnCallLab.withSites(1, () => "s-9");
  const skerry = await terminalOf(lab);
  for (const command of [
    "site hold s-9",
    "site revert s-9 pos",
    "rollout skip pos --site s-9",
    "site restart s-9 till",
  ])
    expect(await skerry(`${command} --reason x --who ada`)).toMatch(/no site with the id s-9.*use its id s-1/s);
  expect(await skerry("site ls --cause held")).not.toContain("s-1");
  expect(await skerry("site show s-9")).toBe(await skerry("site show s-1"));
});

test("commands take a site's name, and lead with its fault", async () => {
  const lab = await OnCallLab.withSites(2);
  const bundles = ["pos", "pos-a", "pos-b", "pos-c", "pos-d"];
  for (const name of bundles.slice(1)) lab.repository.commit(`bundles/${name}`, lab.bundleFiles(1, { name }), "1.0.0");
  await lab.push(Object.fromEntries(bundles.map((bundle) => [bundle, { bundle, version: "1.0.0" }])));
  const reason = "apps/v1 Deployment shop/security-camera-recorder keeps crashing: container app was OOMKilled";
  lab.site("s-2").unhealthy.set("pos-d", reason);
  await lab.pass(1);
  const skerry = await terminalOf(lab);
  const shown = (await skerry('site show "shop 2"')).split("\n");
  expect(shown[3]).toMatch(/^problem +pos-d is not healthy/);
  expect(shown.filter((line) => line.includes("pos-a"))).toHaveLength(1);
  expect((await skerry("site ls")).replaceAll(/\s+/g, " ")).toContain(reason);

  for (const command of [
    "site sync SITE --reason x --who ada",
    "site revert SITE pos --reason x --who ada",
    "site logs SITE --who ada",
    "site resume SITE --reason x --who ada",
    "site restart SITE till --reason x --who ada",
    "fleet events --site SITE",
    "who-can mark-known --site SITE",
    "rollout skip pos --site SITE --reason x --who ada",
    "site mark-known SITE --until 1d --reason x --who ada",
  ]) {
    expect(await skerry(command.replace("SITE", '"Shop 2"'))).toBe(await skerry(command.replace("SITE", "s-2")));
    expect(await skerry(command.replace("SITE", '"Shoop 2"'))).toContain("did you mean Shop 2?");
  }
  for (const [words, message] of [
    ["s-2", "a mark needs an end"],
    ["s-2 --until 2020-01-01", "must end within a year"],
    ["s-2 --until 1d --cause sad", "not a cause"],
    ["s-1 --until 1d", "no selected site has such trouble"],
    ["--until 1d --offline-for 7d", "no selected site has such trouble"],
    ["--until 1d --offline-for long", "must be a duration"],
    ["--until 1d", "does not say which trouble"],
    ["s-2 --remove", "no longer known"],
  ])
    expect(await skerry(`site mark-known ${words} --reason x --who ada`)).toContain(message);
});

test("a site's past has a failed update, and the version whose events are deleted", async () => {
  const lab = await OnCallLab.withSites(1);
  lab.publish(2);
  await lab.restart(100 * DAY);
  lab.site("s-1").sick.add("1.1.0");
  await lab.release("1.1.0");
  const now = lab.clock.now();
  const event = (number: number, run: string) => ({
    number,
    at: formatTimestamp(now + number * 1000),
    bundle: "pos",
    digest: shortenDigest(lab.run(run).run.target.digest),
  });
  await lab
    .site("s-1")
    .event(
      { ...event(5, "pos-2"), kind: "applying" },
      { ...event(6, "pos-2"), kind: "reverting" },
      { ...event(7, "pos-1"), kind: "reverted" },
    );
  const from = (since: number) =>
    pastOfSite(lab.hub, lab.hub.read().members[0] as FleetMember, { since, until: since + HOUR });
  expect((await from(now)).versions).toMatchObject([
    { version: "1.0.0", from: null },
    { version: "1.1.0", hasFailed: true, origin: { run: "pos-2" }, approvals: [] },
    { version: "1.0.0", until: null },
  ]);
  expect((await from(now - 30 * DAY)).versions).toMatchObject([{ version: "1.0.0" }]);
  expect(await from(now - 95 * DAY)).toMatchObject({ versions: [], completeSince: expect.any(String) });
});
