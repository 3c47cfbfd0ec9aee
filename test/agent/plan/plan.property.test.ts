import { describe, expect, it } from "vitest";
import type { PlanInput } from "../../../agent/plan/apply-plan.ts";
import { configMap } from "../../support/fleet.ts";
import { fc } from "../../support/property.ts";
import { observed } from "../observe/sample.ts";
import { bundleOf, inWords, liveOf, planned, row } from "./sample.ts";

describe("for any cluster and inventory", () => {
  const names = ["a", "b", "c", "d", "e"];
  const all = bundleOf(names.map((name) => configMap(name)));
  // Rendering is slow, so each bundle is rendered once.
  const bundles = new Map<string, typeof all>();
  const bundleOfNames = (wanted: readonly string[]) => {
    const bundle = bundles.get(wanted.join()) ?? bundleOf(wanted.map((name) => configMap(name)));
    bundles.set(wanted.join(), bundle);
    return bundle;
  };
  const world = fc.record({
    wanted: fc.subarray(names, { minLength: 1 }),
    rows: fc.dictionary(
      fc.constantFrom(...names),
      fc.record({ state: fc.constantFrom("intended", "applied"), current: fc.boolean() }),
    ),
    live: fc.dictionary(
      fc.constantFrom(...names),
      fc.record({
        uid: fc.constantFrom("own", "other"),
        bundle: fc.constantFrom("pos", "base", ""),
        deleting: fc.boolean(),
        drift: fc.boolean(),
      }),
    ),
    unseen: fc.boolean(),
    share: fc.constantFrom(0, 0.2, 0.5, 1),
  });
  type World = typeof world extends fc.Arbitrary<infer T> ? T : never;
  const inputOf = ({ wanted, rows, live, unseen, share }: World): Omit<PlanInput, "health"> => ({
    desired: bundleOfNames(wanted),
    inventory: Object.entries(rows).map(([name, { state, current }]) =>
      row(all, name, { state: state === "intended" ? "intended" : "applied", ...(current ? {} : { desired: "old" }) }),
    ),
    live: liveOf(
      Object.entries(live).map(([name, { uid, bundle: label, deleting, drift }]) =>
        observed(configMap(name), {
          bundle: label,
          deleting,
          ...(uid === "other" ? { uid } : {}),
          ...(drift ? { live: "x" } : {}),
        }),
      ),
      unseen ? { "v1 ConfigMap": "broken" } : {},
    ),
    backoff: new Map(),
    toleratedDrift: new Map(),
    isUpdating: true,
    isSettled: true,
    committed: null,
    phases: [],
    jobs: { run: true, records: [] },
    ownership: new Map(),
    allow: [],
    pruneShare: share,
    ownDeployment: null,
    removesBundle: false,
    now: 0,
  });

  it("deletes no desired, foreign or unlisted object, and stays below the limit", async () => {
    await fc.assert(
      fc.property(world, (given) => {
        const input = inputOf(given);
        const { steps } = planned(input.desired, input);
        const deletes = steps.filter((step) => step.do === "delete");
        for (const { ref, uid } of deletes) {
          expect(given.wanted).not.toContain(ref.name);
          expect(given.rows[ref.name]).toBeDefined();
          expect([given.live[ref.name]?.bundle, uid, given.unseen]).toEqual(["pos", `uid-${ref.name}`, false]);
        }
        expect(deletes.length).toBeLessThanOrEqual(given.share * input.inventory.length);
        if (deletes.length > 0) expect(steps.some((step) => step.do === "apply")).toBe(false);
      }),
      { numRuns: 1000 },
    );
  });

  it("needs nothing after all steps are done", async () => {
    await fc.assert(
      fc.property(world, (given) => {
        let input = inputOf({ ...given, unseen: false, share: 1 });
        for (let round = 0; round < 3; round += 1) input = afterwards(input);
        expect(planned(input.desired, input).steps).toEqual([]);
      }),
      { numRuns: 500 },
    );
  });

  it("plans the same steps for the same input, in any order of the objects", async () => {
    await fc.assert(
      fc.property(world, (given) => {
        const input = inputOf(given);
        expect(planned(input.desired, input)).toEqual(planned(input.desired, input));
        const turned = { ...input, desired: { ...input.desired, objects: input.desired.objects.toReversed() } };
        expect(inWords(planned(turned.desired, turned)).toSorted()).toEqual(
          inWords(planned(input.desired, input)).toSorted(),
        );
      }),
    );
  });

  /** The cluster and the inventory after all steps succeeded. */
  function afterwards(input: Omit<PlanInput, "health">): Omit<PlanInput, "health"> {
    const rows = new Map(input.inventory.map((each) => [each.object.name, each]));
    const objects = new Map(input.live.objects);
    for (const step of planned(input.desired, input).steps) {
      const key = `v1 ConfigMap shop/${step.ref.name}`;
      if (step.do === "apply") {
        const uid = objects.get(key)?.uid ?? `uid-${step.ref.name}`;
        rows.set(step.ref.name, {
          object: step.ref,
          uid,
          desired: step.hash,
          fields: "f",
          live: "l",
          state: "applied",
        });
        objects.set(key, observed(configMap(step.ref.name), { uid }));
      } else {
        rows.delete(step.ref.name);
        if (step.do === "delete") objects.delete(key);
      }
    }
    return { ...input, inventory: [...rows.values()], live: { ...input.live, objects } };
  }
});
