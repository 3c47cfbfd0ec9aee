import { describe, expect, it } from "vitest";
import { findMoves, ownedPart } from "../../../agent/plan/owner-of-moving-object.ts";
import { type BundleOwnership, findOwnershipConflict, without } from "../../../agent/plan/ownership.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import type { RenderedBundle } from "../../../shared/render/render.ts";
import { object } from "../../shared/render/sample.ts";
import { configMap } from "../../support/fleet.ts";
import { observed } from "../observe/sample.ts";
import { bundleOf, inWords, liveOf, NOTHING_OWNED, objectsIn, planned, rowsOf } from "./sample.ts";

const NAME = "v1 ConfigMap shop/spooler";

function copy(receiver?: string, of: KubeObject = configMap("spooler")): KubeObject {
  const annotations = receiver === undefined ? {} : { annotations: { "skerry.dev/moves-to": receiver } };
  return { ...of, metadata: { ...of.metadata, ...annotations } };
}

const versionOf = (bundle: string, ...objects: KubeObject[]): RenderedBundle => ({ ...bundleOf(objects), bundle });

function committed(of: KubeObject, more: Partial<BundleOwnership> = {}): BundleOwnership {
  return { ...NOTHING_OWNED, runs: objectsIn(of), committed: objectsIn(of), ...more };
}

/** Asks each bundle that runs the object, and returns their answers without repeats. */
function owners(label: string | null, bundles: Record<string, BundleOwnership>): (string | undefined)[] {
  const all = new Map(Object.entries(bundles));
  const live = liveOf(label === null ? [] : [observed(copy(), { bundle: label })]);
  const asking = [...all].filter(([, { runs }]) => runs?.all.size);
  const answers = asking.map(([name, own]) =>
    findMoves(versionOf(name, copy()), own, without(name, all), live).get(NAME),
  );
  return [...new Set(answers)];
}

describe("the owner of a moving object", () => {
  const receiver = committed(copy("printer"));

  it.each<[string, string | null, Record<string, BundleOwnership>, string]>([
    [
      "is the receiver once the giver has committed its consent",
      "pos",
      { pos: committed(copy("printer")), printer: receiver },
      "printer",
    ],
    ["is the giver without its consent", "pos", { pos: committed(copy()), printer: receiver }, "pos"],
    [
      "is the giver while its consent may still be rolled back",
      "pos",
      { pos: committed(copy(), { runs: objectsIn(copy("printer")) }), printer: receiver },
      "pos",
    ],
    [
      "is the giver after it has withdrawn its consent",
      "printer",
      { pos: committed(copy(), { previous: () => objectsIn(copy("printer")) }), printer: receiver },
      "pos",
    ],
    [
      "is the giver after the first version of the receiver has failed",
      "printer",
      { pos: committed(copy("printer")), printer: { ...receiver, committed: objectsIn(), hasFailed: true } },
      "pos",
    ],
    ["is the giver without consent on a new machine", null, { pos: committed(copy()), printer: receiver }, "pos"],
    [
      "is not a third bundle that names itself",
      "pos",
      { ads: committed(copy("ads")), pos: committed(copy("printer")), printer: receiver },
      "printer",
    ],
    [
      "is not a third bundle that names itself after the move",
      "printer",
      { ads: committed(copy("ads")), printer: receiver },
      "printer",
    ],
    ["is not a third bundle that never gave it", "printer", { ads: committed(copy()), printer: receiver }, "printer"],
    [
      "stays the same if two bundles name each other",
      "printer",
      { pos: committed(copy("printer")), printer: committed(copy("pos")) },
      "printer",
    ],
    [
      "is the last receiver of a chain",
      "pos",
      { pos: committed(copy("printer")), printer: committed(copy("till")), till: committed(copy("till")) },
      "till",
    ],
    [
      "stays a bundle whose content is damaged",
      "pos",
      { pos: { ...NOTHING_OWNED, runs: null }, printer: receiver },
      "pos",
    ],
    [
      "stays a bundle that has not started again after a lost disk",
      "pos",
      { pos: { ...NOTHING_OWNED, isComing: true }, printer: receiver },
      "pos",
    ],
  ])("%s", (_, label, bundles, expected) => {
    expect(owners(label, bundles)).toEqual([expected]);
    // The answer must not change once the owner has put its label on the object.
    expect(owners(expected, bundles)).toEqual([expected]);
  });
});

describe("a conflict", () => {
  const conflict = (next: RenderedBundle, other: string, theirs: KubeObject) =>
    findOwnershipConflict(next, new Map([[other, committed(theirs)]]))?.message;

  it("is none between the giver and the receiver, whichever version comes first", () => {
    expect(conflict(versionOf("printer", copy("printer")), "pos", copy())).toBeUndefined();
    expect(conflict(versionOf("pos", copy("printer")), "printer", copy("printer"))).toBeUndefined();
    expect(conflict(versionOf("pos", copy()), "printer", copy("printer"))).toBeUndefined();
  });

  it("remains for a third bundle, and for the bundle agent", () => {
    expect(conflict(versionOf("ads", copy()), "pos", copy("printer"))).toContain("belongs to bundle pos");
    expect(conflict(versionOf("ads", copy("ads")), "agent", copy("ads"))).toContain("belongs to bundle agent");
  });

  it("is found if the bundles write the object with different API versions", () => {
    const [old, next] = ["example.com/v1", "example.com/v2"].map((apiVersion) => object(apiVersion, "Till", "shop"));
    expect(conflict(versionOf("ads", next as KubeObject), "pos", old as KubeObject)).toContain("belongs to bundle pos");
  });
});

describe("the plan", () => {
  const giver = bundleOf([copy("printer")]);
  const ownership = new Map([["printer", committed(copy("printer"))]]);

  it("applies an object that comes back, also if the bundle ignores drift", () => {
    const live = liveOf([observed(copy(), { bundle: "printer", live: "theirs" })]);
    const input = { ownership, live, inventory: rowsOf(giver), moves: new Map([[NAME, "pos"]]) };
    expect(inWords(planned({ ...giver, drift: "ignore" }, input))).toEqual(["apply ConfigMap spooler: changed"]);
  });

  it("waits for the label of an object that two bundles have", () => {
    const live = liveOf([], { "v1 ConfigMap": "not listed yet" });
    expect(inWords(planned(giver, { ownership, live }))).toEqual([`waits for watch: ${NAME} not listed yet`]);
  });

  it("counts the objects that have moved when it limits deletions", () => {
    const moves = new Map([[NAME, "printer"]]);
    const old = configMap("old");
    const input = {
      ownership,
      moves,
      live: liveOf([observed(old)]),
      inventory: rowsOf(bundleOf([old])),
      pruneShare: 0.5,
    };
    expect(inWords(planned(ownedPart(giver, moves), input))).toEqual(["delete ConfigMap old"]);
  });
});

it("an object does not move if it has no annotation, is a Job, or has a kind that is not listed yet", () => {
  const job = object("batch/v1", "Job", "shop", { spec: { template: { spec: { containers: [] } } } });
  const objects = [copy("printer"), configMap("plain"), copy("printer", job)];
  const held = { ...NOTHING_OWNED, runs: objectsIn(...objects), committed: objectsIn(...objects) };
  const moving = (unseen: Record<string, string>) => [
    ...findMoves(versionOf("pos", ...objects), held, new Map([["printer", held]]), liveOf([], unseen)).keys(),
  ];
  expect(moving({})).toEqual([NAME]);
  expect(moving({ "v1 ConfigMap": "not listed yet" })).toEqual([]);
});
