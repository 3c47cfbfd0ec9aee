import { expect, it } from "vitest";
import { type Desired, desiredVersion } from "../../../hub/rollout/desired/desired-version.ts";
import type { Revision } from "../../../hub/rollout/model/revision.ts";
import { preparationsOf, type SetContent, withDesired } from "../../../hub/rollout/set-items.ts";
import type { Assignment, AssignmentSet } from "../../../shared/contract/messages/assignment.ts";
import { targetOf } from "./samples.ts";
import { fleetAfter } from "./tables/events.ts";

const NEW_SET: [term: number, number: number] = [1, 99];

/** Changes the desired version of a site that runs v1 with its second record. */
function setAfter(reason: Desired["reason"], change: Partial<Revision>, otherBundles: string[] = []): SetContent {
  const site = fleetAfter("a opens, a has a new record, north completes v1").site("a");
  const [{ member }, facts, item] = [site.state, site.hub.facts(), site.item("run") as Assignment];
  const desired = desiredVersion(site.state, facts, () => true);
  const revision = { ...(desired.revision as Revision), ...change };
  const before = { items: [...otherBundles.map((bundle) => ({ ...item, bundle })), item], assigned: member.assigned };
  return withDesired(before, { ...desired, reason, revision }, member, facts, NEW_SET);
}

it.each<[string, Desired["reason"], Partial<Revision>, boolean]>([
  ["the reports of a site that stays keep counting", "staying", {}, false],
  ["they keep counting when the assignment ends", "staying", { mayStart: false }, false],
  ["a site must acknowledge an older record first", "staying", { record: 1 }, true],
  ["a site must acknowledge a retry first", "staying", { retry: 5 }, true],
  ["a site must acknowledge a pin first, even to the version that it has", "pinned", { mayGoDown: true }, true],
  ["it need not acknowledge an item that has not changed, because no agent would", "pinned", {}, false],
  ["a site must acknowledge the record to which it catches up first", "catching-up", { record: 3 }, true],
])("%s", (_, reason, change, isIntroduced) => {
  expect(setAfter(reason, change).assigned["pos"]?.introduced === NEW_SET).toBe(isIntroduced);
});

it("a change of one bundle keeps the items of the others, and the items are sorted by bundle", () => {
  const { items } = setAfter("staying", { mayStart: false }, ["base", "web"]);
  expect(items.map(({ bundle, ended }) => [bundle, ended])).toEqual([
    ["base", undefined],
    ["pos", true],
    ["web", undefined],
  ]);
});

it("the hub stores the target with an assignment if no run has that version", () => {
  expect(setAfter("pinned", { target: targetOf(4) }).assigned["pos"]?.target).toEqual(targetOf(4));
});

it.each([
  ["north names v2", undefined],
  ["north names v2 prepared", { pos: expect.objectContaining({ run: "north-2", digest: targetOf(2).digest }) }],
])("after `%s`, only a request to prepare counts as a preparation", (event, expected) => {
  const { hub } = fleetAfter(`a opens, north completes v1, ${event}`);
  expect(preparationsOf(hub.sets.get("a")?.set as AssignmentSet)).toEqual(expected);
});

it.each([
  ["north names v2", { mode: "prepare", version: "1.2.0" }, ["back", "retry"]],
  ["north names v2, a is approved, a commits, revert north", { version: "1.1.0", back: true }, ["retry"]],
])("after `%s`, the offer to an owner has only the flags that apply", (events, expected, absent) => {
  const offer = fleetAfter(`a opens, north completes v1, a has an owner, ${events}`).site("a").item("prepare");
  expect(offer).toMatchObject(expected);
  for (const flag of absent) expect(offer).not.toHaveProperty(flag);
});

it("the hub remembers the origin of a version only if the site took it from another rollout", () => {
  const originsAfter = (events: string) =>
    fleetAfter(`a opens, north completes v1, ${events}`).site("a").state.sent?.origins;
  expect(originsAfter("north names v2")).toBeUndefined();
  expect(Object.values(originsAfter("b opens in the south, south completes v2, a moves south") ?? {})).toEqual([
    "north",
  ]);
});
