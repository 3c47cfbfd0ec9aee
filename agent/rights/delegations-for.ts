import type { Delegation, RootDocument } from "../../shared/contract/documents/root.ts";
import { overlapsAnyPattern } from "../../shared/contract/documents/schema-types.ts";

/** Returns the delegations of the bundles that match one of these names or patterns. */
export function delegationsFor({ bundles }: RootDocument, names: readonly string[]): Delegation[] {
  return bundles.filter(({ pattern }) => overlapsAnyPattern(names, pattern));
}
