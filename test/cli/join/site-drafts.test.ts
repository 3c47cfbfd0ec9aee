import { expect, test } from "vitest";
import { draftOf, reachedFloors } from "../../../cli/join/site-drafts.ts";
import { updateDraft } from "../../../cli/sign/sign-sites.ts";
import { draftRecord } from "../../../cli/sign/write-site-records.ts";
import type { FleetExport } from "../../../shared/contract/api/fleet-export.ts";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import { CREATED, keys, line, rootDocument } from "../../support/fleet.ts";

const record: SiteRecord = {
  fleet: "shops",
  id: "s-1",
  number: 4,
  createdAt: "2026-12-01T00:00:00Z",
  labels: { region: "yes" },
  values: {},
  bundles: ["pos", "base"],
  reportKeys: ["ssh-ed25519 OLD"],
  groups: {},
  floors: { pos: [1, 5], base: [1, 2] },
  root: 1,
};

function fleetWith(running: number, marks: [number, number]): FleetExport {
  const digest = "a".repeat(64);
  const runs = [{ bundle: "pos", digest: digest.slice(0, 32), marks: marks.map((seq) => [1, seq]) }];
  const versions = [{ bundle: "pos", digest, pair: [1, running] }];
  return { sites: [{ id: "s-1", runs }], versions } as unknown as FleetExport;
}

test.each([
  ["rise to the highest floor of the old machine", 9, [9, 8], 8],
  ["are not above the version that it had gone back to", 7, [9, 8], 7],
  ["never go down", 4, [9, 3], 5],
] as const)("the floors of a replaced machine %s", (_, running, marks, floor) => {
  expect(reachedFloors(record, fleetWith(running, [...marks]))).toEqual({ pos: [1, floor], base: [1, 2] });
});

test("a draft keeps its comments and what does not change", () => {
  const text = `# the shop at the harbour
id: s-1
labels: { region: "yes" } # of the sales team
bundles: [pos, base]
reportKeys: ["ssh-ed25519 OLD"]
`;
  const changed = updateDraft(text, { ...draftOf(record), reportKeys: ["ssh-ed25519 NEW"] });
  expect(changed).toContain("# the shop at the harbour\n");
  expect(changed).toContain('labels: { region: "yes" } # of the sales team\n');
  expect(changed).toContain("NEW");
  expect(changed).not.toContain("OLD");
  expect(updateDraft(changed, { ...draftOf(record), reportKeys: ["ssh-ed25519 NEW"] })).toBe(changed);
});

test("a name adds no key to the signed record, because agents before 0.3.0 would refuse it", async () => {
  const draft = { ...draftOf(record), reportKeys: [line(keys.stranger)], displayName: "Köln Süd", address: "Ring 1" };
  const options = { root: rootDocument(), createdAt: CREATED, minNumber: 1, groupKeys: new Map() };
  const { content } = await draftRecord(import.meta.dirname, "s-1.yaml", draft, options);
  const signed = JSON.parse(content ?? "") as SiteRecord;
  expect(Object.keys(signed).toSorted()).toEqual(Object.keys(record).toSorted());
  expect(signed.values).toEqual({ "skerry-site": { NAME: "Köln Süd", ADDRESS: "Ring 1" } });
  expect(draftOf(signed)).toEqual(draft);
});

test("a record that is too large for a site is refused before it is written", async () => {
  const pos = Object.fromEntries(Array.from({ length: 70 }, (_, index) => [`TEXT_${index}`, "x".repeat(1000)]));
  const draft = { ...draftOf(record), reportKeys: [line(keys.stranger)], values: { pos } };
  const options = { root: rootDocument(), createdAt: CREATED, minNumber: 1, groupKeys: new Map() };
  const drafting = draftRecord(import.meta.dirname, "s-1.yaml", draft, options);
  await expect(drafting).rejects.toMatchObject({ code: "too-large", where: "s-1.yaml" });
});
