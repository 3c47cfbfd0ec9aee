import { type Delegation, PRIVILEGED_KIND, type RootDocument } from "../../shared/contract/documents/root.ts";
import { overlapsAnyPattern } from "../../shared/contract/documents/schema-types.ts";
import type { SiteRecord } from "../../shared/contract/documents/site-record.ts";
import { CLUSTER_SCOPED_KINDS } from "../../shared/kubernetes/cluster-scoped-kinds.ts";
import { BUILT_IN } from "../../shared/render/merge-keys.ts";
import type { TrustedRoot } from "../../shared/verify/root.ts";
import { readSiteRecords } from "./write-site-records.ts";

type Site = Pick<SiteRecord, "id" | "bundles" | "retired">;

const BUILT_IN_GROUPS: ReadonlySet<string> = new Set(
  Object.keys(BUILT_IN).map((apiVersion) => apiVersion.split("/").at(-2) ?? ""),
);

/** Returns notes about the sites whose agents need new RBAC rights under the root `next`. */
export async function rightsNotes(
  repository: string,
  chain: readonly TrustedRoot[],
  next: RootDocument,
): Promise<string[]> {
  const roots = chain.map(({ document }) => document);
  return describeNewRights(roots, next, await readSiteRecords(repository));
}

/**
 * An agent follows the root if it was installed under a root that says so. This is certain for all
 * agents only if every root since root 1 says so.
 */
export function describeNewRights(roots: readonly RootDocument[], next: RootDocument, all: readonly Site[]): string[] {
  const present = roots.at(-1)?.bundles ?? [];
  const sites = all.filter(({ retired }) => retired !== true);
  const doAllFollow = roots.every(({ rights }) => rights === "follow");
  const notes = next.bundles.flatMap((delegation) => {
    const { pattern } = delegation;
    const named = sites.filter(({ bundles }) => overlapsAnyPattern(bundles, pattern));
    // The site records of a new bundle are signed after the root.
    const isNew = named.length === 0 && !present.some((other) => other.pattern === pattern);
    const lacking = (isNew ? sites : named).filter(({ bundles }) => {
      const granted = present.filter((other) => overlapsAnyPattern(bundles, other.pattern));
      return !isGranted(delegation, granted);
    });
    if (lacking.length === 0) return [];
    const count = lacking.length === 1 ? "1 site" : `${lacking.length} sites`;
    const when = isNew ? ", if their records name it" : "";
    if (doAllFollow) return [`${pattern}: the agents at ${count} grant themselves its new rights${when}`];
    return [`${pattern}: ${count} would lack rights for it${when}: ${lacking.map(({ id }) => id).join(" ")}`];
  });
  if (notes.length === 0) return [];
  return [
    ...notes,
    doAllFollow
      ? "only an agent that was installed with `--rights fixed` needs `skerry-agent install` again"
      : "publish root and site records, then run `skerry-agent install` again at these sites, unless their agents follow the root",
  ];
}

function isGranted({ namespaces, kinds }: Delegation, granted: readonly Delegation[]): boolean {
  return kinds.every((kind) => {
    const withKind = granted.filter((other) => other.kinds.some((pattern) => coversKind(pattern, kind)));
    if (kind !== "Namespace" && CLUSTER_SCOPED_KINDS.has(kind)) return withKind.length > 0;
    // RBAC has no patterns, so the rights for a pattern of namespaces apply in all namespaces.
    const places = withKind.flatMap((other) => other.namespaces);
    return places.some((place) => place.endsWith("*")) || namespaces.every((namespace) => places.includes(namespace));
  });
}

/**
 * This matches what `skerry-agent rbac` grants, where `*` stands for the built-in namespaced kinds.
 */
function coversKind(pattern: string, kind: string): boolean {
  if (pattern === kind || (pattern === "*" && kind === "Namespace")) return true;
  if (PRIVILEGED_KIND.test(kind) || CLUSTER_SCOPED_KINDS.has(kind)) return false;
  const group = kind.split(".").slice(1).join(".");
  return pattern === "*" ? BUILT_IN_GROUPS.has(group) : pattern === `*.${group}`;
}
