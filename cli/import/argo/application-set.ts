/** This file generates the Applications of an ApplicationSet, if that needs no running Argo CD. */
import { matchesGlob, posix } from "node:path";
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
  objectAt,
  objectsAt,
} from "../../../shared/kubernetes/kube-object.ts";
import { dnsName, type OldObject } from "../application.ts";
import { finding } from "../findings.ts";
import { leavesOf, mapTexts } from "../json-leaves.ts";
import { pathOf } from "../old/files.ts";
import { mergeAll } from "../old/helm-values.ts";
import type { OldRepository } from "../old/repository.ts";
import { matchesFile } from "./sources.ts";

const FIX = "replace it in the checkout with the output of `argocd appset generate FILE -o yaml` for one cluster";

export function generateApplications({ files, sources }: OldRepository, set: OldObject): OldObject[] {
  const spec = objectAt(set.object, "spec");
  const refuse = (what: string) => finding(set, `the import does not evaluate ${what} of an ApplicationSet`, FIX);
  const generate = (generator: JsonObject): JsonObject[] => {
    const kind = Object.keys(generator).join(" with ");
    const settings = objectAt(generator, kind);
    if ("template" in settings || "elementsYaml" in settings) throw refuse(`these settings of the generator ${kind}`);
    if (kind === "list") return objectsAt(settings, "elements");
    if (kind === "matrix") {
      const [first = {}, second = {}] = objectsAt(settings, "generators");
      return generate(first).flatMap((a) => generate(filled(second, a)).map((b) => ({ ...b, ...a })));
    }
    const rules = [...objectsAt(settings, "directories"), ...objectsAt(settings, "files")];
    const url = String(settings["repoURL"]);
    sources.recognize(
      rules.map((rule) => ({ url, revision: "", path: posix.dirname(String(rule["path"]).replace(/\*.*/, "*")) })),
    );
    if (kind !== "git" || !sources.isOwn(url))
      throw refuse(kind === "git" ? "a generator for another repository" : `the generator ${kind}`);
    const isSelected = (path: string): boolean => {
      const matching = rules.filter((rule) =>
        ("files" in settings ? matchesFile : matchesGlob)(path, pathOf(String(rule["path"]))),
      );
      return matching.length > 0 && matching.every((rule) => rule["exclude"] !== true);
    };
    const withValues = (own: JsonObject): JsonObject =>
      mergeAll([own, { values: filled(objectAt(settings, "values"), own) }]);
    if ("directories" in settings) {
      const folders = files
        .below(".")
        .flatMap((file) => [...file.matchAll(/\//g)].map(({ index }) => file.slice(0, index)));
      return [...new Set(folders)].filter(isSelected).map((folder) => withValues({ path: pathParameters(folder) }));
    }
    return files
      .below(".")
      .filter(isSelected)
      .flatMap((file) => {
        const path = { ...pathParameters(posix.dirname(file)), filename: posix.basename(file) };
        return [files.documents(file)[0]?.value ?? {}]
          .flat()
          .filter(isJsonObject)
          .map((content) => withValues({ ...content, path }));
      });
  };
  const filled = <T extends Json>(template: T, parameters: JsonObject): T => {
    const values = new Map(leavesOf(parameters).map(({ leaf, path }) => [path.join("."), String(leaf)]));
    return mapTexts(template, (text) =>
      text.replaceAll(/\{\{\s*(.*?)\s*\}\}/g, (whole, expression: string) => {
        const name = expression
          .replace(/^(?:index \.path\.segments (\d+)|path\[(\d+)\])$/, "path.segments.$1$2")
          .replace(/^\./, "");
        const value = values.get(name) ?? values.get(`${name}.path`);
        if (value === undefined && spec["goTemplate"] === true) throw refuse(whole);
        return value ?? whole;
      }),
    );
  };
  if ("templatePatch" in spec) throw refuse("the templatePatch");
  return objectsAt(spec, "generators")
    .flatMap(generate)
    .map((parameters) => {
      const template = filled(objectAt(spec, "template"), parameters);
      const metadata = { ...objectAt(template, "metadata"), name: String(objectAt(template, "metadata")["name"]) };
      const object: KubeObject = { ...template, apiVersion: set.object.apiVersion, kind: "Application", metadata };
      return { ...set, object };
    });
}

function pathParameters(path: string): JsonObject {
  const basename = posix.basename(path);
  return { path, basename, basenameNormalized: dnsName(basename), segments: path.split("/") };
}
