/** This file inserts the parameters of a generator into a template of an ApplicationSet. */
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { messageOf } from "../../../../shared/errors.ts";
import { type Json, type JsonObject, objectAt } from "../../../../shared/kubernetes/kube-object.ts";
import { findHelm } from "../../../build/content/helm-run.ts";
import { runTool } from "../../../build/content/run-tool.ts";
import { formatPlace, type OldObject } from "../application.ts";
import { finding } from "../findings.ts";
import { leavesOf, mapTexts } from "../json-leaves.ts";

export const GENERATE_FIX = "replace it in the checkout with the output of `argocd appset generate FILE -o yaml`";
const NORMALIZE = `{{ define "normalize" }}{{ regexReplaceAll "[^a-z0-9.-]" (lower .) "-" | trimAll "-." }}{{ end }}`;

/** Returns the parameters by names such as `metadata.labels.region`. */
export function flattened(parameters: JsonObject): Map<string, string> {
  return new Map(leavesOf(parameters).map(({ leaf, path }) => [path.join("."), String(leaf)]));
}

/** `home` is a temporary folder. */
export async function filled<T extends Json>(
  home: string,
  set: OldObject,
  template: T,
  parameters: JsonObject,
): Promise<T> {
  const values = flattened(parameters);
  const isGo = objectAt(set.object, "spec")["goTemplate"] === true;
  const inserted = (text: string): string =>
    text.replaceAll(/\{\{\s*(.*?)\s*\}\}/g, (whole, expression: string) => {
      const name = expression
        .replace(/^index (\S+) "?([^\s"]+)"?$/, "$1.$2")
        .replace(/path\[(\d+)\]$/, "path.segments.$1")
        .replace(/^\./, "");
      return values.get(name) ?? values.get(`${name}.path`) ?? whole;
    });
  const texts = leavesOf(template)
    .map(({ leaf }) => String(leaf))
    .filter((text) => isGo && inserted(text).includes("{{"));
  const results = texts.length === 0 ? [] : await evaluated(home, set, texts, parameters);
  return mapTexts(template, (text) => results[texts.indexOf(text)] ?? inserted(text));
}

/** Helm has the same template language as Argo CD, and nearly the same functions. */
async function evaluated(
  home: string,
  set: OldObject,
  texts: readonly string[],
  parameters: JsonObject,
): Promise<string[]> {
  const chart = join(home, "application-set");
  const definitions = texts.map(
    (text, index) =>
      `{{ define "${index}" }}${text.replaceAll(/(?<=(?:\{\{-?|[|(])\s*)normalize\b/g, 'include "normalize"')}{{ end }}`,
  );
  const calls = texts.map((_, index) => `(include "${index}" (.Files.Get "parameters" | fromJson))`);
  await mkdir(join(chart, "templates"), { recursive: true });
  await writeFile(join(chart, "Chart.yaml"), "{ apiVersion: v2, name: application-set, version: 1.0.0 }");
  await writeFile(join(chart, "parameters"), JSON.stringify(parameters));
  await writeFile(
    join(chart, "templates/all"),
    [NORMALIZE, ...definitions, `results: {{ list ${calls.join(" ")} | toJson }}`].join("\n"),
  );
  const file = await findHelm(formatPlace(set));
  const { stdout } = await runTool({ file, args: ["template", chart], home }).catch((error: unknown) => {
    throw finding(set, `a template of the ApplicationSet cannot be evaluated: ${messageOf(error)}`, GENERATE_FIX);
  });
  const results = JSON.parse(/^results: (.*)/m.exec(stdout)?.[1] ?? "[]") as string[];
  const incomplete = texts[results.findIndex((text) => text.includes("<no value>"))];
  if (incomplete === undefined) return results;
  const message = `the generator has no value for ${incomplete.match(/\{\{.*?\}\}/g)?.join(" or ")}`;
  throw finding(set, message, "check the labels and annotations of the clusters, and the generator's parameters");
}
