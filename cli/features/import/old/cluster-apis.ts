/**
 * The import asks no cluster, so this file infers the custom APIs that a chart would find there.
 */
import { isBuiltInGroup } from "../../../../shared/kubernetes/built-in-groups.ts";
import type { KubeObject } from "../../../../shared/kubernetes/kube-object.ts";
import type { ChartFiles } from "../../../build/content/chart-files.ts";
import type { OldFiles } from "./files.ts";

function groupOf(api: string): string {
  return api.split("/")[0] ?? "";
}

function withoutKind(api: string): string {
  return api.split("/").slice(0, 2).join("/");
}

/** Returns each `group/version` of the repository's own objects, which the clusters must have. */
export function usedApis(files: OldFiles): Set<string> {
  const manifests = files.search(/^apiVersion/m).filter((file) => !file.includes("templates/"));
  return new Set(manifests.flatMap((file) => String(files.bytes(file)).match(/(?<=^apiVersion: "?)[\w./-]+/gm) ?? []));
}

/** Also finds an API that a template completes with `printf`, or passes to a helper. */
export function mentionedApis(templates: ChartFiles): string[] {
  const asking = [...templates.values()].filter((text) => /apiVersions\.has/i.test(text));
  const apis = asking.flatMap((text) => text.match(/(?<=["`])[a-z0-9.-]+\/v\d\w*(?:\/[A-Z]\w*)?/g) ?? []);
  return [...new Set(apis)].filter((api) => !isBuiltInGroup(groupOf(api))).toSorted();
}

/**
 * Returns the mentioned APIs that the clusters have. They must also have the group of each object
 * that the chart renders. If the repository does not tell its version, the stable one is assumed.
 */
export function presentApis(
  mentioned: readonly string[],
  used: ReadonlySet<string>,
  rendered: readonly KubeObject[],
): string[] {
  const known = mentioned.filter((api) => used.has(withoutKind(api)));
  const ofObjects = rendered.flatMap(({ apiVersion, kind }) => {
    const inGroup = (apis: readonly string[]): string[] => apis.filter((api) => groupOf(api) === groupOf(apiVersion));
    const apis = inGroup(known).length > 0 ? inGroup(known) : inGroup(mentioned).filter((api) => /\/v\d+\b/.test(api));
    return apis.flatMap((api) => (withoutKind(api) === apiVersion ? [api] : [api, `${withoutKind(api)}/${kind}`]));
  });
  return [...new Set([...known, ...ofObjects])];
}
