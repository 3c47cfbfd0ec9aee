import { expect, it } from "vitest";
import { addPruneAnnotation } from "../../../cli/build/content/add-annotations.ts";
import { readManifests } from "../../../cli/build/content/manifests.ts";

/** The annotations of the built object. */
function builtAnnotations(annotations: string): unknown {
  const text = `apiVersion: v1\nkind: ConfigMap\nmetadata: { name: a, annotations: ${annotations} }\n`;
  const [file] = readManifests([{ path: "m.yaml", text }]).files.map(addPruneAnnotation);
  return JSON.parse(String(Buffer.from(file?.bytes ?? []))).metadata.annotations;
}

it("Helm's annotation `keep` becomes `skerry.dev/prune: never`, unless that is set already", () => {
  const keep = { "helm.sh/resource-policy": "keep" };
  expect(builtAnnotations(JSON.stringify(keep))).toEqual({ ...keep, "skerry.dev/prune": "never" });
  const both = { ...keep, "skerry.dev/prune": "always" };
  expect(builtAnnotations(JSON.stringify(both))).toEqual(both);
  expect(builtAnnotations("{ a: b }")).toEqual({ a: "b" });
});

it.each([
  ["{ kustomize.toolkit.fluxcd.io/prune: disabled }", true],
  ["{}, labels: { kustomize.toolkit.fluxcd.io/prune: disabled }", true],
  ["{ kustomize.toolkit.fluxcd.io/prune: enabled }", false],
  ["{ argocd.argoproj.io/sync-options: Prune=false }", true],
  ['{ argocd.argoproj.io/sync-options: "Validate=false, Delete=false" }', true],
  ["{ argocd.argoproj.io/sync-options: PruneLast=true }", false],
])("the mark %s of Flux or Argo CD keeps the object: %s", (mark, isKept) => {
  expect(Object.hasOwn(builtAnnotations(mark) as object, "skerry.dev/prune")).toBe(isKept);
});
