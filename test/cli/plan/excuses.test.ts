/** Only content excuses a finding. A message can ask for a rollback, but turns no check off. */
import { describe, expect, test } from "vitest";
import {
  accept,
  command,
  dayPasses,
  merge,
  play,
  playStaged,
  REVERT,
  release,
  SILENT,
  type Step,
  ship,
  writeVersion,
} from "./scripted-team.ts";

/** All sites have moved to another claim, which a person has accepted. */
const MOVED = [ship({ claim: "m1" }), accept, dayPasses];

describe.each([
  ["an ordinary message", "Update the till"],
  ["the message of a revert", REVERT],
])("with %s", (_name, message) => {
  const marked = { message };

  test.each<[string, Step[], string[]]>([
    ["a broken Service is refused", [ship({ service: "m1" }, marked)], ["loss"]],
    ["a broken Service is refused without the hub", [ship({ service: "m1" }, { message, ...SILENT })], ["loss"]],
    [
      "a harm is refused beside a change that is really undone",
      [ship({ vat: "m1" }), ship({ vat: "first", tier: "m2" }, marked)],
      ["immutable-field"],
    ],
    ["the whole content of a completed version is excused", [...MOVED, ship({ claim: "first" }, marked)], []],
    ["a part of that content is not excused", [...MOVED, ship({ claim: "first", vat: "m2" }, marked)], ["loss"]],
    [
      "a fix may drop the claim that a stopped version had added",
      [ship({ claim: "m1" }), accept, command("revert"), ship({ claim: "first", vat: "m2" }, marked)],
      [],
    ],
    [
      "a fix may drop the claim that an unfinished version has added",
      [ship({ claim: "m1" }), accept, ship({ claim: "first", vat: "m2" }, marked)],
      [],
    ],
    [
      "the content of a version that has completed, but was stopped, is refused",
      [ship({ vat: "m1" }), dayPasses, command("revert"), ship({ vat: "m2" }), dayPasses, ship({ vat: "m1" }, marked)],
      ["reverted"],
    ],
    [
      "a stopped change is refused although the first version was stopped too",
      [command("revert"), ship({ vat: "m1" }), command("revert"), ship({ motto: "m2" }, marked)],
      ["reverted"],
    ],
    [
      "a version that the hub has paused for a stopped change does not excuse it for the next one",
      [
        command("revert"),
        ship({ vat: "m1" }),
        command("revert"),
        ship({ motto: "m2" }, SILENT),
        ship({ motto: "m3" }, marked),
      ],
      ["reverted"],
    ],
    [
      "a stop covers the unfinished versions before it, also if no completed version is left",
      [
        command("revert"),
        ship({ timeout: "m1" }),
        ship({ vat: "m2" }),
        ship({ motto: "m3" }),
        command("abort"),
        ship({ motto: "m4" }, marked),
      ],
      ["reverted"],
    ],
    [
      "an acceptance ends with its version, also if that was rolled back",
      [...MOVED, ship({ claim: "first" }, { message: REVERT }), ship({ claim: "m2" }, marked)],
      ["loss"],
    ],
    [
      "an accepted selector excuses no other one while it is on its way",
      [ship({ tier: "m1" }), accept, ship({ tier: "m2" }, marked)],
      ["immutable-field"],
    ],
  ])("%s", async (_what, steps, refusals) => {
    const team = await play(steps);
    expect(team.refusals()).toEqual(refusals);
    expect(team.output.includes("error:")).toBe(refusals.length > 0);
  });

  test("production may return to the content that staging has gone back to", async () => {
    const failing = [ship({ image: "m1-crash" }), ship({ timeout: "m2" }, SILENT)];
    const team = await playStaged([...failing, writeVersion("staging", "1.1.1"), ship({ timeout: "first" }, marked)]);
    expect(team.output).not.toContain("error:");
  });
});

test("what was accepted for staging does not overrule a later rollback of production", async () => {
  const stoppedInStaging = [ship({ vat: "m1" }), dayPasses, writeVersion("staging", "1.1.0"), dayPasses];
  const acceptedThere = [ship({ motto: "m2" }), merge({ motto: "first" }), accept, dayPasses];
  const stoppedInProduction = [writeVersion("pos", "1.1.0"), dayPasses];
  const team = await playStaged([
    ...stoppedInStaging,
    ...acceptedThere,
    ...stoppedInProduction,
    ship({ timeout: "m3" }),
  ]);
  expect(team.refusals()).toEqual(["reverted"]);
  await accept(team);
  await dayPasses(team);
  expect(await team.sitesWith("m3")).toBe(4);
});

test("a lower number turns no check off", async () => {
  const team = await play([ship({ vat: "m1" }), dayPasses, release({ service: "m2" }, { version: "1.0.9" })]);
  expect(team.refusals()).toEqual(["loss"]);
  expect((await team.stage.look()).versions).toEqual(["1.1.1", "1.1.0"]);
});

test.each<[string, Step, string, number]>([
  ["a revert that restores the content rolls back", ship({ claim: "first" }, { message: REVERT }), "1.1.0", 0],
  ["so it does without the hub", ship({ claim: "first" }, { message: REVERT, ...SILENT }), "1.1.0", 0],
  ["the same content with another message passes the waves", ship({ claim: "first" }), "1.1.2", 3],
  ["a revert with new content passes the waves", ship({ vat: "m2" }, { message: REVERT }), "1.1.2", 4],
])("%s", async (_name, step, version, sitesWithClaim) => {
  const team = await play([...MOVED, step]);
  expect(await team.production()).toMatchObject({ version });
  expect(await team.sitesWith("m1")).toBe(sitesWithClaim);
});
