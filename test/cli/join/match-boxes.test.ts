import { expect, test } from "vitest";
import { type JoiningBox, matchBoxes } from "../../../cli/join/match-boxes.ts";
import type { ListedSite } from "../../../cli/join/site-list.ts";
import type { JoinStatement } from "../../../shared/contract/messages/join.ts";

const row = (site: string, changes: Partial<ListedSite> = {}): ListedSite => {
  return { site, bundles: ["pos"], groups: [], labels: {}, ...changes };
};
let keys = 0;
const box = (reported: Partial<JoinStatement>): JoiningBox => ({
  firstSeen: "2026-12-23T12:00:00Z",
  statement: {
    fleet: "shops",
    batch: "stores-7",
    root: "0".repeat(64),
    reportKey: `ssh-ed25519 ${++keys}`,
    box: `age1${keys}`,
    agent: "0.2.0",
    hostname: "localhost",
    ...reported,
  },
});

test("a machine is the site whose serial number or hostname it has, or that its join file names", () => {
  const rows = [row("s-1", { serial: "PF-1" }), row("s-2", { hostname: "till-2" }), row("s-3"), row("s-4")];
  const boxes = [box({ serial: "pf-1" }), box({ hostname: "TILL-2" }), box({ site: "s-3" })];
  const { matched, missing, ...rest } = matchBoxes(rows, boxes);
  expect(matched.map((match) => [match.row.site, boxes.indexOf(match.box)])).toEqual([
    ["s-1", 0],
    ["s-2", 1],
    ["s-3", 2],
  ]);
  expect([missing, rest]).toEqual([[rows[3]], { contested: [], unmatched: [] }]);
});

test("of two machines for one site neither is accepted", () => {
  const boxes = [box({ serial: "PF-1" }), box({ serial: "PF-1", hostname: "copy" })];
  const listed = row("s-1", { serial: "PF-1" });
  expect(matchBoxes([listed], boxes)).toEqual({
    matched: [],
    contested: [{ row: listed, boxes, reason: "2 machines ask to be s-1" }],
    unmatched: [],
    missing: [],
  });
});

test("a machine that asks again with another hostname is still one machine", () => {
  const first = box({ serial: "PF-1" });
  const second = { ...first, statement: { ...first.statement, hostname: "till-1" } };
  const { matched, contested } = matchBoxes([row("s-1", { serial: "PF-1" })], [first, second]);
  expect([matched.map((match) => match.box), contested]).toEqual([[second], []]);
});

test("one key cannot be two sites", () => {
  const rows = [row("s-1", { serial: "PF-1" }), row("s-2", { serial: "PF-2" })];
  const first = box({ serial: "PF-1" });
  const clone = { ...first, statement: { ...first.statement, serial: "PF-2" } };
  const { matched, contested } = matchBoxes(rows, [first, clone]);
  expect(matched).toEqual([]);
  expect(contested.map(({ reason }) => reason)).toEqual([
    "one key asks to be s-1 and s-2",
    "one key asks to be s-1 and s-2",
  ]);
});

test("a machine that differs from its row waits, with the reason", () => {
  const rows = [
    row("s-1", { serial: "PF-1", hostname: "till-1" }),
    row("s-2"),
    row("s-3", { serial: "PF-3" }),
    row("s-4", { hostname: "till-4" }),
  ];
  const reasons = {
    "s-1 has the hostname till-1 in the list, this machine has till-9": { serial: "PF-1", hostname: "till-9" },
    "it fits the rows of s-1 and s-2": { serial: "PF-1", hostname: "till-1", site: "s-2" },
    "s-3 has the serial number PF-3 in the list, this machine has none": { site: "s-3" },
    "no row of the list has its site, serial number or hostname": {},
    "it fits the rows of s-3 and s-4": { serial: "PF-3", hostname: "till-4" },
    "it asks to be s-9, but the list has it as s-3": { serial: "PF-3", site: "s-9" },
  };
  const { matched, unmatched } = matchBoxes(rows, Object.values(reasons).map(box));
  expect([matched, unmatched.map(({ reason }) => reason)]).toEqual([[], Object.keys(reasons)]);
});
