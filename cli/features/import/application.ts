/** These types describe what Flux or Argo CD installs, in a form that is the same for both. */
import type { AppError } from "../../../shared/errors.ts";
import type { JsonObject, KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import type { RepositoryChart } from "../../build/content/chart-source.ts";
import type { SecretSource } from "../sops/secret-sources.ts";

/** Names the start of a YAML document. The file is relative to the top of the old repository. */
export interface Place {
  file: string;
  line: number;
}

export interface Variable extends Place {
  name: string;
  standIn: string;
  isSecret: boolean;
  /** A secret has no value here, and neither has a variable that only the clusters know. */
  value?: string | undefined;
  /** Says where the encrypted value is. Its file is relative to the top of the old repository. */
  source?: SecretSource | undefined;
  /** Holds the entry of a Secret as SOPS has stored it, which includes the type of the value. */
  ciphertext?: string | undefined;
}

/** A problem prevents the import of an application. A note only says what the user should know. */
export interface Findings {
  problems: AppError[];
  notes: AppError[];
}

/** Describes one run of kustomize. */
export interface Build {
  folder: string;
  /** Holds what the old tool adds to the folder's kustomization. */
  settings: JsonObject;
  /** Lists the files that kustomize has read. */
  inputs: ReadonlySet<string>;
  /** Says where each of the resulting objects is written. */
  origins: readonly Place[];
}

/** Holds an object as the old tool applies it, with a stand-in in place of each variable. */
export interface OldObject extends Place, Partial<Findings> {
  object: KubeObject;
  build?: Build | undefined;
  /** These variables stand where a site could not insert them, so the object has their values. */
  fixed?: Variable[];
  /** Flux reads values from this object, and no manifest names it. A chart may still do so. */
  isOnlyForFlux?: boolean;
}

/** Holds an argument of Helm's `--set` or `--set-string`. */
export interface Parameter {
  path: string;
  value: string;
  isString: boolean;
}

export interface Release extends Place {
  name: string;
  namespace: string;
  /** This run of kustomize has rendered the HelmRelease. */
  build?: Build | undefined;
  /** A string is a folder of the old repository. */
  chart: RepositoryChart | string;
  /** Later values take precedence, and the parameters come last. */
  values: (Place & { values: JsonObject; pointer: string })[];
  parameters: Parameter[];
  skipCrds: boolean;
  /** By default, Flux leaves upgrades of the CRDs in a chart's folder crds/ to a person. */
  keepsCrds?: boolean;
  /** Flux's `valuesFiles` take the place of the chart's own values.yaml. */
  withoutDefaults?: boolean;
  /** Changes what Helm has rendered into what the old tool applies. */
  postRender?(objects: KubeObject[]): Promise<KubeObject[]>;
  /** Flux adds the digest of an OCIRepository to the chart's version, and so to its labels. */
  hasDigestInVersion?: boolean;
}

export interface Application extends Place, Findings {
  /** This becomes the name of the bundle. */
  name: string;
  tool: "Flux" | "Argo CD";
  /** This is empty in the import of a single cluster. */
  cluster: string;
  /** This is set if the application `title` has several environments, each with a rollout file. */
  environment?: { name: string; title: string; rollout: string };
  /** Identifies the cluster that gets the objects, if the old tool itself runs in another one. */
  target?: string | undefined;
  /** Lists the old tool's objects that install it, each as `Kind namespace/name`. */
  ids: string[];
  dependsOn: string[];
  objects: OldObject[];
  releases: Release[];
  fixed: Variable[];
  /** Objects without a namespace get this one. */
  namespace?: string | undefined;
  /** The old tool creates these Namespaces if they are missing. */
  namespaces: KubeObject[];
  /** Each function returns the JSON pointers of an object whose changes are not drift. */
  ignored: ((object: KubeObject) => string[])[];
}

export function newApplication(name: string, tool: Application["tool"], { file, line }: Place): Application {
  const content = { objects: [], releases: [], fixed: [], namespaces: [], ignored: [] };
  return { name, tool, cluster: "", file, line, ids: [], dependsOn: [], ...content, problems: [], notes: [] };
}

export function addFindings(to: Application, { problems = [], notes = [], fixed = [] }: OldObject): void {
  to.problems.push(...problems);
  to.notes.push(...notes);
  to.fixed.push(...fixed);
}

export function formatPlace({ file, line }: Place): string {
  return `${file}:${line}`;
}

export function dnsName(text: string): string {
  const name = text.toLowerCase().replaceAll(/[^a-z0-9]+/g, "-");
  return name.slice(0, 58).replaceAll(/^-|-$/g, "");
}

/** Adds a number to a name that is taken, and marks the result as taken. */
export function takeName(title: string, taken: Set<string>, separator = "-"): string {
  let name = title;
  for (let number = 2; taken.has(name); number += 1) name = `${title}${separator}${number}`;
  taken.add(name);
  return name;
}
