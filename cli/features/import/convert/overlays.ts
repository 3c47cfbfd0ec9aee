/** This file divides the forms of an application into what the bundle has for all, and overlays. */
import type { LabelSelector } from "../../../../shared/contract/documents/schema-types.ts";
import type { JsonObject, KubeObject } from "../../../../shared/kubernetes/kube-object.ts";
import { takeName } from "../application.ts";
import { commonValues, equalGroups, ownValues, selectorOf } from "../fleet/variants.ts";
import { patchesOfBase } from "./base-patches.ts";
import type { Form } from "./forms.ts";
import { type Installed, nameOf } from "./installed.ts";
import { patchFor, withoutValueTests } from "./patches.ts";

/** The forms of a variant are equal, so the first stands for all. */
export interface Variant {
  name: string;
  forms: [Form, ...Form[]];
}

interface Overlay {
  sites: LabelSelector;
  file: string;
}

export function variantsOf(forms: readonly Form[]): Variant[] {
  // The rollout files select their sites by the variant, so no variant spans two environments.
  const byEnvironment = Map.groupBy(forms, ({ member: { application } }) => {
    const { name, environment } = application;
    return environment === undefined || environment.rollout === name ? "enabled" : environment.name;
  });
  return [...byEnvironment].flatMap(([environment, own]) => {
    const groups = equalGroups(own, ({ wanted, built, values, marked }) => {
      const patches = [...built].flatMap(([name, object]) => patchFor(object, wanted.get(name)));
      // Equal objects may come from different overlays, which a later change of the base shows.
      const overridden = [...marked].flatMap(([name, object]) => patchFor(object, wanted.get(name)));
      return [Object.fromEntries([...wanted].filter(([name]) => !built.has(name))), patches, values, overridden];
    });
    return groups.map((same) => ({
      name: groups.length === 1 ? environment : `like-${same[0].member.application.cluster}`,
      forms: same,
    }));
  });
}

/** An overlay cannot add an object, so the manifests have all objects that the bases lack. */
export function manifestsOf(
  variants: readonly Variant[],
  kept: ReadonlyMap<string, KubeObject>,
): Map<string, Installed> {
  const manifests = new Map<string, Installed>();
  for (const { member, wanted, built } of variants.map(({ forms }) => forms[0])) {
    for (const each of member.objects) {
      const name = nameOf(each.object);
      if (!built.has(name) && !kept.has(name) && !manifests.has(name))
        manifests.set(name, { ...each, object: wanted.get(name) ?? each.object });
    }
  }
  return manifests;
}

/** The patches that a site gets for one object are independent, so their order does not matter. */
export function patchOverlays(
  bundle: string,
  variants: readonly Variant[],
  manifests: ReadonlyMap<string, Installed>,
  kept: ReadonlyMap<string, KubeObject>,
): (Overlay & { patches: KubeObject[] })[] {
  const all = variants.flatMap(({ name: variant, forms: [{ built, wanted, marked }] }) =>
    [
      ...[...built].flatMap(([name, object]) => patchFor(object, wanted.get(name))),
      ...[...manifests].flatMap(([name, { object }]) =>
        patchFor(object, wanted.get(name)).map((each) => withoutValueTests(each)),
      ),
      ...[...kept].flatMap(([name, object]) => patchesOfBase(object, marked.get(name) ?? object, wanted.get(name))),
    ].map((patch) => ({ variant, patch })),
  );
  const patches = equalGroups(all, ({ patch }) => patch).map((same) => ({
    patch: same[0].patch,
    names: same.map(({ variant }) => variant),
  }));
  const taken = new Set<string>();
  return equalGroups(patches, ({ names }) => names).map((same) => {
    const { names } = same[0];
    const own = new Set(names);
    const others = variants.flatMap(({ name }) => (own.has(name) ? [] : name));
    const isMost = others.length < names.length;
    return {
      sites: isMost ? selectorOf(bundle, others, "NotIn") : selectorOf(bundle, names),
      file:
        others.length === 0
          ? "patches.yaml"
          : `overlays/${takeName(isMost ? `not-${titleOf(others)}` : titleOf(names), taken)}.yaml`,
      patches: same.map(({ patch }) => patch),
    };
  });
}

/** Returns the values of the chart at this position. */
export function valuesOverlays(
  bundle: string,
  variants: readonly Variant[],
  chart: number,
): { common: JsonObject; overlays: (Overlay & { values: JsonObject })[] } {
  const valuesOf = ({ forms }: Variant): JsonObject => forms[0].values[chart] ?? {};
  const common = commonValues(variants.map(valuesOf));
  const groups = equalGroups(variants, valuesOf);
  const namesOf = (some: readonly Variant[]): string[] => some.map(({ name }) => name);
  const overlays = groups.map((same, index) => ({
    // The build also renders for sites that no overlay selects, and the common values may not be
    // enough for the chart. So the first overlay selects all sites that the others leave.
    sites:
      index === 0 ? selectorOf(bundle, namesOf(groups.slice(1).flat()), "NotIn") : selectorOf(bundle, namesOf(same)),
    file: `${titleOf(namesOf(same))}.yaml`,
    values: ownValues(valuesOf(same[0]), common),
  }));
  return { common, overlays: overlays.filter(({ values }) => Object.keys(values).length > 0) };
}

function titleOf([first, ...others]: readonly string[]): string {
  return `${first}${others.length === 0 ? "" : `-and-${others.length}-more`}`;
}
