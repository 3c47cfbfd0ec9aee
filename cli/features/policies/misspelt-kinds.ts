import { BUILT_IN } from "../../../shared/render/merge-keys.ts";
import type { SiteObject } from "./site-objects.ts";

/**
 * Finds known kinds that a rule has written in the plural or in the wrong case. Any other unknown
 * name may be a custom kind of another bundle.
 */
export function misspeltKinds(
  names: readonly string[],
  objects: readonly SiteObject[],
): { problem: string; fix: string }[] {
  const known = [...Object.values(BUILT_IN).join(" ").split(" "), ...new Set(objects.map(({ object }) => object.kind))];
  return names
    .filter((name) => !known.includes(name))
    .flatMap((name) => {
      const forms = [name, name.replace(/s$/, ""), name.replace(/es$/, ""), name.replace(/ies$/, "y")];
      const meant = known.find((kind) => forms.some((form) => form.toLowerCase() === kind.toLowerCase()));
      return meant === undefined ? [] : [{ problem: `selects ${name}, which is not a kind`, fix: `write ${meant}` }];
    });
}
