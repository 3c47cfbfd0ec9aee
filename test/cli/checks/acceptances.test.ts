import { expect, it } from "vitest";
import { removalAcceptance } from "../../../cli/checks/removal.ts";
import { accepting, configMap, other, pos, refused, service, update, workload } from "./version-lab.ts";

/** No site can restart these Pods, so each new text is a harm of the same name. */
const agentWith = (text: string, tag = "1") => [
  workload("agent", {
    kind: "DaemonSet",
    tag,
    container: { envFrom: [{ configMapRef: { name: "rules" } }] },
    spec: { updateStrategy: { type: "OnDelete" } },
  }),
  configMap("rules", { text }),
];
const FIRST = pos(1, agentWith("a"));
const SECOND = pos(2, agentWith("b"));
const [NAME = ""] = refused(update(FIRST, SECOND));
const USED = { releasedAcceptances: [NAME] };
const UNFINISHED = { named: SECOND, others: [other("unfinished", SECOND, "s-1")] };

it("a name accepts the harm for which it was written", () => {
  expect(NAME).toMatch(/^unseen-change:DaemonSet\/shop\/agent:\w{6}$/);
  expect(refused(accepting(update(FIRST, SECOND), NAME))).toEqual([]);
});

it("a name covers the same difference with a new tag, while the sites are on their way", () => {
  expect(refused(accepting(update(FIRST, pos(3, agentWith("b", "2")), UNFINISHED), NAME), USED)).toEqual([]);
});

it.each([
  ["has completed", update(SECOND, pos(3, agentWith("c")))],
  ["is unfinished", update(FIRST, pos(3, agentWith("c")), UNFINISHED)],
  ["waits", update(FIRST, pos(3, agentWith("c")), { others: [other("waiting", SECOND)] })],
])("a name excuses no later difference if its version %s", (_title, version) => {
  expect(refused(accepting(version, NAME), USED)).toEqual([`${NAME}:2`]);
  expect(refused(accepting(version, NAME, `${NAME}:2`), USED)).toEqual([]);
  expect(refused(accepting(version, `${NAME}:2`), USED)).toEqual([]);
  expect(refused(accepting(version, `${NAME}:2`), { releasedAcceptances: [NAME, `${NAME}:2`] })).toEqual([`${NAME}:3`]);
});

it("an accepted loss does not excuse the same mistake a year later", () => {
  const mistake = update(pos(8, [workload("till"), service("till")]), pos(9, [workload("till"), service("til")]));
  const names = refused(mistake);
  expect(refused(accepting(mistake, ...names), { releasedAcceptances: names })).toEqual([`${names[0]}:2`]);
});

it("an accepted selector does not excuse the next one while its version is unfinished", () => {
  const selecting = (number: number, app: string) => pos(number, [workload("till", { app })]);
  const names = refused(update(selecting(1, "a"), selecting(2, "b")));
  const next = (app: string) =>
    accepting(update(selecting(1, "a"), selecting(3, app), { named: selecting(2, "b") }), ...names);
  expect(refused(next("b"), { releasedAcceptances: names })).toEqual([]);
  expect(refused(next("c"), { releasedAcceptances: names })).toEqual([`${names[0]}:2`]);
});

it("the accepted change to another claim does not excuse the change to a third one", () => {
  const mounting = (number: number, claim: string) => pos(number, [workload("till", { claim })]);
  const names = refused(update(mounting(1, "a"), mounting(2, "b")));
  const next = (claim: string) =>
    accepting(update(mounting(1, "a"), mounting(3, claim), { named: mounting(2, "b") }), ...names);
  expect(refused(next("b"), { releasedAcceptances: names })).toEqual([]);
  expect(refused(next("c"), { releasedAcceptances: names })).toEqual([`${names[0]}:2`]);
});

it("the acceptance of a harmless reverted change does not bring the bad one back", () => {
  const till = (tag: string, replicas: number) => [workload("till", { tag, spec: { replicas } })];
  const good = pos(1, till("1", 1));
  const stops = [{ stopped: pos(2, till("2", 2)), good }];
  const harmless = pos(3, till("1", 2));
  const after = (tag: string) =>
    accepting(update(good, pos(4, till(tag, 2)), { named: harmless, stops }), "reverted:1.2.0");
  const facts = { releasedAcceptances: ["reverted:1.2.0"] };
  expect(refused(after("3"), facts)).toEqual([]);
  expect(refused(after("2"), facts)).toEqual(["reverted:1.2.0:2"]);
});

it("a removal is refused once, and `bundle remove` knows the name", () => {
  const running = pos(1, [workload("till", { claim: "receipts" }), service("till")]);
  const west = { remove: true, scope: [{ sites: { region: "west" } }] };
  const removal = update(running, pos(2, [], west));
  expect(refused(removal)).toEqual([removalAcceptance("bundles/pos", [])]);
  expect(refused(removal)).toEqual(["removal:pos"]);
  expect(refused(update(pos(2, [], west), pos(3, [], west)))).toEqual([]);
  const everywhere = accepting(update(pos(2, [], west), pos(3, [], { remove: true })), "removal:pos");
  expect(refused(everywhere, { releasedAcceptances: ["removal:pos"] })).toEqual([
    removalAcceptance("bundles/pos", ["removal:pos"]),
  ]);
});
