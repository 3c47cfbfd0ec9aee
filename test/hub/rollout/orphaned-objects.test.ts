import { expect, it } from "vitest";
import { neededObjects, orphanedObjects } from "../../../hub/rollout/requests/orphaned-objects.ts";
import { rollbackPreview } from "../../../hub/rollout/requests/record-revert.ts";
import { revertWarnings } from "../../../shared/texts/verb-effect.ts";
import { digestOf, memberOf, reportOf, withReport } from "./samples.ts";
import { fleetAfter } from "./tables/events.ts";

/** The Deployment spooler and its claim move from pos to printer, which also gets a new Service. */
const MOVING = ["deployment-spooler", "persistentvolumeclaim-spool"];
const VERSIONS = [
  { bundle: "pos", digest: digestOf(1), objects: ["deployment-till", ...MOVING] },
  { bundle: "pos", digest: digestOf(2), objects: ["deployment-till"] },
  { bundle: "printer", digest: digestOf(3), objects: ["configmap-paper"] },
  { bundle: "printer", digest: digestOf(4), objects: ["configmap-paper", "service-new", ...MOVING] },
];

function revertedAt(id: string, pos: number) {
  const [ofPos, ofPrinter] = [reportOf({ digest: digestOf(pos).slice(0, 32) }, undefined), digestOf(4).slice(0, 32)];
  const items = [...ofPos.items, ...reportOf({ bundle: "printer", digest: ofPrinter }, undefined).items];
  return { member: withReport(memberOf(id), { ...ofPos, items }, 0), to: digestOf(3) };
}

it("a revert names a moved object only for the sites where its old bundle has dropped it", () => {
  expect(orphanedObjects("printer", [revertedAt("a", 1)], VERSIONS)).toEqual([]);
  const deletes = orphanedObjects("printer", [revertedAt("a", 1), revertedAt("b", 2), revertedAt("c", 2)], VERSIONS);
  expect(revertWarnings({ deletes })).toEqual([
    expect.stringContaining(": deployment/spooler (from pos, at 2 sites)."),
  ]);
});

it.each([
  [{ kind: "PersistentVolumeClaim" }, true],
  [{ kind: "PersistentVolumeClaim", name: "spool" }, true],
  [{ kind: "PersistentVolumeClaim", name: "cache" }, false],
  [{ kind: "Namespace" }, false],
])("a revert names a moved volume claim if the earlier version may delete it: %j", (allowed, isNamed) => {
  const versions = VERSIONS.map((each) => (each.digest === digestOf(3) ? { ...each, pruneAllow: [allowed] } : each));
  const objects = orphanedObjects("printer", [revertedAt("a", 2)], versions).map(({ object }) => object);
  expect(objects.includes("persistentvolumeclaim/spool")).toBe(isNamed);
});

it("a site counts once, even if its version has two objects of the same kind and name", () => {
  const versions = VERSIONS.map((each) => ({ ...each, objects: [...each.objects, ...each.objects] }));
  expect(orphanedObjects("printer", [revertedAt("a", 2)], versions)).toMatchObject([{ sites: 1 }]);
});

it("an object has not moved from a bundle that the site does not run", () => {
  const versions = [...VERSIONS.slice(2), { bundle: "kiosk", digest: digestOf(5), objects: MOVING }];
  expect(orphanedObjects("printer", [revertedAt("a", 2)], versions)).toEqual([]);
});

it("a revert names no object if the hub does not know the objects of the earlier version", () => {
  const versions = VERSIONS.filter(({ digest }) => digest !== digestOf(3));
  expect(orphanedObjects("printer", [revertedAt("a", 2)], versions)).toEqual([]);
});

it("the preview of a revert names the version that sites return to, and the moved objects", () => {
  const { hub } = fleetAfter("a opens, a runs base, north completes v1, north completes v2");
  const versions = [
    { bundle: "base", digest: digestOf(99), objects: ["deployment-spooler"] },
    { bundle: "pos", digest: digestOf(1), objects: [] },
    { bundle: "pos", digest: digestOf(2), objects: ["deployment-spooler"] },
  ];
  const previewWith = (known: typeof versions) =>
    rollbackPreview(hub.run("north"), hub.facts(), hub.fleet.values(), known);
  expect(previewWith(versions)).toMatchObject({
    to: [{ version: "1.1.0", sites: 1 }],
    deletes: [{ object: "deployment/spooler", movedFrom: "base", sites: 1 }],
  });
  expect(previewWith(versions.slice(1))).not.toHaveProperty("deletes");
  expect(rollbackPreview(hub.run("north"), hub.facts(), [])).not.toHaveProperty("to");
});

const [PROXY, PORT] = ["ConfigMap shop/proxy", "the key port of ConfigMap shop/paper"];

it.each<[string, string[] | undefined, string[]]>([
  ["the files of the earlier version", ["ConfigMap shop/paper"], [PROXY, PORT]],
  ["only the names of its objects", undefined, [PROXY]],
])("a revert warns of what another bundle needs, if the hub knows %s", (_, offers, expected) => {
  const versions = [
    { bundle: "pos", digest: digestOf(1), objects: [], needs: [] },
    { bundle: "pos", digest: digestOf(2), objects: [], needs: [PROXY, PORT, "ConfigMap shop/paper", "Secret shop/a"] },
    { bundle: "printer", digest: digestOf(3), objects: ["configmap-paper"], ...(offers && { offers }) },
    { bundle: "printer", digest: digestOf(4), objects: [], offers: [PROXY, PORT, "ConfigMap shop/paper"] },
  ];
  const needed = neededObjects("printer", [revertedAt("a", 1), revertedAt("b", 2), revertedAt("c", 2)], versions);
  expect(needed).toEqual(expected.map((what) => ({ what, neededBy: "pos", sites: 2 })));
  expect(revertWarnings({ needed })).toEqual([
    expect.stringContaining(`deletes what another bundle needs: ${PROXY} (needed by pos at 2 sites)`),
  ]);
});

it("a revert does not take from another bundle what that bundle brings itself", () => {
  const config = "ConfigMap shop/paper";
  const versionsWith = (offers: string[]) => [
    { bundle: "pos", digest: digestOf(2), objects: [], needs: [config], offers },
    { bundle: "printer", digest: digestOf(3), objects: [], offers: [] },
    { bundle: "printer", digest: digestOf(4), objects: [], offers: [config] },
  ];
  expect(neededObjects("printer", [revertedAt("a", 2)], versionsWith([]))).toHaveLength(1);
  expect(neededObjects("printer", [revertedAt("a", 2)], versionsWith([config]))).toEqual([]);
});
