import { expect, it } from "vitest";
import { buildDiff, type ObjectChange } from "../../../agent/features/dry-run/diff.ts";
import { stringifySorted } from "../../../shared/contract/documents/canonical-json.ts";
import { CHANGE_KINDS, DIFF_MAX_BYTES } from "../../../shared/contract/messages/diff.ts";
import { hashDiff, verifyDiff } from "../../../shared/verify/diff.ts";
import { anyCharacter, fc } from "../../support/property.ts";
import { thrownCode } from "../../support/thrown.ts";

const change = (object: string, more: Partial<ObjectChange> = {}): ObjectChange => ({
  object,
  action: "change",
  fields: [{ path: "/spec/replicas", from: "1", to: "2" }],
  warnings: [],
  ...more,
});

it("starts with refusals and deletions, and counts unchanged objects", () => {
  const none = { fields: [] };
  const diff = buildDiff([
    change("v1 Service shop/b"),
    change("v1 Service shop/a"),
    change("v1 ConfigMap shop/new", { action: "create", ...none }),
    change("v1 ConfigMap shop/old", { action: "delete", ...none }),
    change("v1 ConfigMap shop/same", { action: "unchanged", ...none }),
    change("v1 ConfigMap shop/bad", { action: "refused", ...none, message: "not a valid object of its kind" }),
  ]);
  expect(diff.objects.map(({ action, object }) => `${action} ${object}`)).toEqual([
    "refused v1 ConfigMap shop/bad",
    "delete v1 ConfigMap shop/old",
    "create v1 ConfigMap shop/new",
    "change v1 Service shop/a",
    "change v1 Service shop/b",
  ]);
  expect(diff.unchanged).toBe(1);
});

const text = fc.string({ maxLength: 60, unit: anyCharacter });
const changes = fc.array(
  fc.record({
    object: text,
    action: fc.constantFrom(...CHANGE_KINDS, "unchanged" as const),
    fields: fc.array(fc.record({ path: text, to: text }), { maxLength: 100 }),
    warnings: fc.array(text, { maxLength: 7 }),
  }),
  { maxLength: 30 },
);

it("does not depend on the order of the changes, and is valid for the hub", async () => {
  await fc.assert(
    fc.property(changes, fc.iterator(fc.nat()), (list, order) => {
      const distinct = [...new Map(list.map((item) => [item.object.toWellFormed(), item])).values()];
      const diff = buildDiff(distinct);
      const shuffled = distinct.map((item) => ({ item, at: order.next().value ?? 0 })).toSorted((a, b) => a.at - b.at);
      expect(hashDiff(buildDiff(shuffled.map(({ item }) => item)))).toBe(hashDiff(diff));
      const sent: unknown = JSON.parse(stringifySorted(diff));
      expect(verifyDiff(sent, hashDiff(diff), "s-1")).toEqual(diff);
    }),
  );
});

it("is cut to the size of a packet, with a count and a hash of the objects left out", () => {
  const many = (last: string) =>
    Array.from({ length: 3_000 }, (_, index) =>
      change(`v1 ConfigMap shop/c-${String(index).padStart(5, "0")}`, {
        fields: [{ path: "/data/x", from: "1", to: index === 2_999 ? last : "2" }],
      }),
    );
  const [one, two] = [buildDiff(many("2")), buildDiff(many("3"))];
  expect(Buffer.byteLength(stringifySorted(one))).toBeLessThanOrEqual(DIFF_MAX_BYTES);
  expect(one.objects.length + (one.left?.count ?? 0)).toBe(3_000);
  expect(one.objects).toEqual(two.objects);
  expect(hashDiff(one)).not.toBe(hashDiff(two));
});

it("shows 60 fields of an object, with a count and a hash of the others", () => {
  const wide = (last: string) =>
    buildDiff([
      change("v1 ConfigMap shop/c", {
        fields: Array.from({ length: 100 }, (_, index) => ({ path: `/data/${index}`, to: index === 99 ? last : "1" })),
      }),
    ]);
  expect(wide("1").objects[0]).toMatchObject({ fields: { length: 60 }, left: { count: 40 } });
  expect(hashDiff(wide("1"))).not.toBe(hashDiff(wide("2")));
});

it("is refused by the hub where its hash differs from the reported one, or where it is not valid", () => {
  const diff = buildDiff([change("v1 ConfigMap shop/c")]);
  const other = buildDiff([change("v1 ConfigMap shop/c", { fields: [] })]);
  expect(thrownCode(() => verifyDiff(other, hashDiff(diff), "s-1"))).toBe("digest");
  expect(thrownCode(() => verifyDiff({ ...diff, more: 1 }, hashDiff(diff), "s-1"))).toBe("schema");
  const objects = Array.from({ length: 2_000 }, () => ({ object: "x".repeat(400), action: "create" }));
  const huge = { objects, unchanged: 0 };
  expect(thrownCode(() => verifyDiff(huge, hashDiff(diff), "s-1"))).toBe("too-large");
});
