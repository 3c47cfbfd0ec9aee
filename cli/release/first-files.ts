/**
 * This file has the templates that a bundle's first release writes. People edit the results later.
 */
import { parseAllDocuments } from "yaml";
import { variableName } from "../../shared/documents/schema-types.ts";
import { AppError } from "../../shared/errors.ts";
import { nameInYaml } from "../build/yaml-text.ts";
import { versionInYaml } from "./edit-yaml.ts";

/** In a smaller fleet, people try things out and do not want to wait. */
const SOAK_FROM_SITES = 10;

/** `files` lists the files in the bundle's folder `path`, relative to that folder. */
export function firstBundleYaml(name: string, path: string, files: readonly string[]): string {
  return `kind: BundleSource/v1
name: ${nameInYaml(name)}
version: 0.1.0 # \`skerry release\` raises it
content: ${contentOf(name, path, files)}
scope: [{ sites: {} }] # the sites that may run it; {} matches all
# All objects must be healthy for holdFor before the deadline. Otherwise the site rolls back.
# A crash later than holdFor is not rolled back, so keep it longer than your application warms up.
health: { holdFor: 30s, deadline: 10m }
restartOnChange: true # Pods restart when a ConfigMap or Secret of theirs changes
`;
}

/** Declares each `${NAME}` that a Secret in these YAML texts uses. */
export function secretVariablesLine(texts: readonly string[]): string {
  const secrets = texts.flatMap((text) => parseAllDocuments(text)).filter((each) => each.get("kind") === "Secret");
  const used = secrets.flatMap((each) => String(each.get("stringData")).match(/(?<=(?<!\$)\$\{)\w+(?=[ }])/g) ?? []);
  const names = [...new Set(used)].filter((name) => variableName.safeParse(name).success);
  return names.length === 0 ? "" : `secretVariables: [${names.join(", ")}] # \`skerry secret set\` gives them values\n`;
}

function contentOf(name: string, path: string, files: readonly string[]): string {
  if (files.some((file) => /(?:^|\/)Chart\.yaml$/.test(file))) {
    throw new AppError("config", "a chart needs a bundle.yaml that names its namespace and values", {
      where: path,
      fix: `write one with \`content: { helm: chart, values: values.yaml, namespace: ${nameInYaml(name)} }\``,
    });
  }
  const folder = files.every((file) => file.startsWith("manifests/") || !/\.(?:ya?ml|json)$/.test(file))
    ? "manifests"
    : ".";
  const prefix = folder === "." ? "" : `${folder}/`;
  const isKustomize = ["kustomization.yaml", "kustomization.yml"].some((file) => files.includes(prefix + file));
  return `{ ${isKustomize ? "kustomize" : "manifests"}: ${folder} }`;
}

/** Older hubs refuse a rollout file that has the key `crashes`. */
export const CRASHES_SINCE = "0.7.0";

export interface FleetOfNewRollout {
  sites: number;
  /** Is true if the hub is known to be older than `CRASHES_SINCE`. */
  hasOldHub: boolean;
}

/** The waves fit a fleet of any size, because the file stays while the fleet grows. */
export function firstRolloutYaml(bundle: string, version: string, { sites, hasOldHub }: FleetOfNewRollout): string {
  return `kind: Rollout/v1
bundle: ${nameInYaml(bundle)}
version: ${versionInYaml(version)}
sites: {} # all sites in the scope of the bundle that have it in their record
waves: # the remaining sites form the last wave; the first failure pauses the run
  - { name: canary, take: 5%, soak: ${sites < SOAK_FROM_SITES ? '"0"' : "10m"} } # soak: how long they must stay healthy
pace: { ramp: 2 } # two sites may update for each one that is healthy on the version
${hasOldHub ? "# " : ""}crashes: pause # also pause if the version crashes more than before; the hub and each skerry need ${CRASHES_SINCE}
`;
}

/** A soak long enough for slow faults depends on the application, so a person must choose it. */
export function shortSoakWarnings(file: string, { sites }: FleetOfNewRollout): string[] {
  if (sites < SOAK_FROM_SITES) return [];
  return [
    `${file} soaks for only 10 min, so a slow fault such as a memory leak can reach all ${sites} sites; ` +
      "choose waves and a soak as docs/operate/safe-release.md shows",
  ];
}
