import { expect, it } from "vitest";
import type { SiteView } from "../../../shared/contract/api/fleet.ts";
import { keptGroups } from "../../../shared/texts/kept-objects.ts";

const kept = (object: string) => ({ bundle: "sign", object, message: "is kept" });
const site = (id: string, state: string, ...objects: string[]) => ({ id, state, kept: objects.map(kept) }) as SiteView;

it("lists each kept object once for the fleet, without retired sites", () => {
  const [claim, namespace] = ["v1 PersistentVolumeClaim sign/films", "v1 Namespace sign"];
  const groups = keptGroups([
    site("a", "healthy", claim, namespace),
    site("b", "offline", claim),
    site("c", "retired", claim),
  ]);
  expect(groups.map(({ sites }) => sites)).toEqual([["a"], ["a", "b"]]);
  expect(groups.map(({ object }) => object)).toEqual([namespace, claim]);
});
