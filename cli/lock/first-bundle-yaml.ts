/** This file derives the bundle.yaml of a folder that has none from the folder's content. */
import { existsSync } from "node:fs";
import { join, posix } from "node:path";
import { parseAllDocuments } from "yaml";
import { variableName } from "../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../shared/errors.ts";
import { readBundle } from "../build/build-bundle.ts";
import { lacksNamespace } from "../build/content/default-namespace.ts";
import { MANIFEST } from "../build/content/read-content.ts";
import { ErrorList } from "../build/error-list.ts";
import { REPAIR_LINES } from "../build/new-bundle.ts";
import { nameInYaml } from "../build/yaml-text.ts";
import { type Draft, withFile } from "../checkout/draft.ts";
import { namespacesOf } from "../checkout/extend-root.ts";
import { filesAt, readTexts } from "../git/repository.ts";
import { schemaComment } from "../sign/editor-schemas.ts";

/** Adds a bundle.yaml unless the folder has one. */
export async function withBundleYaml(draft: Draft): Promise<Draft> {
  const { folder, path } = draft;
  const name = posix.basename(path);
  const manifests = (await filesAt(folder, draft.treeish, `${path}/`)).filter((file) => MANIFEST.test(file.path));
  const files = manifests.map((file) => file.path.slice(path.length + 1));
  if (files.includes("bundle.yaml")) return draft;
  const chart = chartContent(name, path, files);
  const texts = chart === null ? (await readTexts(folder, manifests)).map(({ text }) => text) : [];
  const end = secretVariablesLine(texts) + REPAIR_LINES;
  const withContent = (content: string): Promise<Draft> =>
    withFile(
      draft,
      `${path}/bundle.yaml`,
      schemaComment(folder, path, "bundle") + firstBundleYaml(name, content) + end,
    );
  if (chart !== null) return await withContent(chart);
  const plain = await withContent(folderContent(files));
  const namespace = await missingNamespace(plain, name);
  return namespace === null ? plain : await withContent(`${folderContent(files)}, namespace: ${nameInYaml(namespace)}`);
}

/** Errors often advise a setting of bundle.yaml, which a refused first release has not written. */
export function missingBundleYamlNotes({ folder, path }: Draft): string[] {
  if (existsSync(join(folder, path, "bundle.yaml"))) return [];
  return [
    `${path} has no bundle.yaml yet. If you need a setting there, run \`skerry bundle init ${posix.basename(path)}\` first.`,
  ];
}

function firstBundleYaml(name: string, content: string): string {
  return `kind: BundleSource/v1
name: ${nameInYaml(name)}
version: 0.1.0 # \`skerry release\` raises it
content: { ${content} }
scope: [{ sites: {} }] # the sites that may run it; {} matches all
`;
}

/** Declares each `${NAME}` that a Secret in these YAML texts uses. */
function secretVariablesLine(texts: readonly string[]): string {
  const secrets = texts.flatMap((text) => parseAllDocuments(text)).filter((each) => each.get("kind") === "Secret");
  const used = secrets.flatMap((each) => String(each.get("stringData")).match(/(?<=(?<!\$)\$\{)\w+(?=[ }])/g) ?? []);
  const names = [...new Set(used)].filter((name) => variableName.safeParse(name).success);
  return names.length === 0 ? "" : `secretVariables: [${names.join(", ")}] # \`skerry secret set\` gives them values\n`;
}

/** Returns null for a folder without a chart. Throws if it is unclear what other files are for. */
function chartContent(name: string, path: string, files: readonly string[]): string | null {
  const [top] = files.filter((file) => posix.basename(file) === "Chart.yaml").toSorted((a, b) => a.length - b.length);
  if (top === undefined) return null;
  const chart = posix.dirname(top);
  const others = files.filter((file) => chart !== "." && !file.startsWith(`${chart}/`) && file !== "lock.yaml");
  const values = others.includes("values.yaml") ? "values: values.yaml, " : "";
  const content = `helm: ${chart === "." ? chart : nameInYaml(chart)}, ${values}namespace: ${nameInYaml(name)}`;
  const unclear = others.find((file) => file !== "values.yaml");
  if (unclear === undefined) return content;
  throw new AppError("config", `the folder has a chart and also ${unclear}, so it needs a bundle.yaml`, {
    where: path,
    fix: `write one with \`content: { ${content} }\`, and name the other files as docs/bundles/charts.md shows`,
  });
}

function folderContent(files: readonly string[]): string {
  const folder = files.every((file) => file.startsWith("manifests/") || file === "lock.yaml") ? "manifests" : ".";
  const isKustomize = ["kustomization.yaml", "kustomization.yml"].some((file) =>
    files.includes(posix.join(folder, file)),
  );
  return `${isKustomize ? "kustomize" : "manifests"}: ${folder}`;
}

/**
 * Objects without a namespace join the others, or get the bundle's name if no object has one.
 * Returns null if none lacks a namespace, or if there are several to choose from.
 */
async function missingNamespace(draft: Draft, name: string): Promise<string | null> {
  // The build reports what is wrong with the files.
  const files = await new ErrorList().attempt(async () => (await readBundle(draft)).files, []);
  if (!lacksNamespace(files)) return null;
  const [only = name, ...others] = namespacesOf(files);
  return others.length === 0 ? only : null;
}
