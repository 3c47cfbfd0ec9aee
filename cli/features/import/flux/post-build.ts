/** This file converts the variables of Flux's `postBuild` into variables of a bundle. */
import * as z from "zod/mini";
import { equalJson } from "../../../../shared/contract/documents/canonical-json.ts";
import type { AppError } from "../../../../shared/errors.ts";
import { type KubeObject, objectAt, refOf } from "../../../../shared/kubernetes/kube-object.ts";
import { listFirst } from "../../../../shared/list-first.ts";
import { formatPlace, type OldObject, type Variable } from "../application.ts";
import { attempt, finding, gap, gapsIn, NeedsDecision, SAVE_FROM_CLUSTER } from "../findings.ts";
import { leavesOf } from "../json-leaves.ts";
import { entriesOf, unsealObject } from "../old/encrypted.ts";
import type { Built, OldRepository } from "../old/repository.ts";
import { type Cluster, idOf, reference } from "./cluster.ts";
import { envsubst, type Use } from "./envsubst.ts";

export const postBuild = z.partial(
  z.object({
    substitute: z.record(z.string(), z.coerce.string()),
    substituteStrategy: z.enum(["WithVariables", "Always"]),
    substituteFrom: z.array(z.extend(reference, { optional: z.optional(z.boolean()) })),
  }),
);

export interface PostBuild {
  /** A string is a value that contains a secret variable of the parent Kustomization. */
  known: Map<string, Variable | string>;
  /** Lists the ids of the ConfigMaps and Secrets that only the clusters have. */
  missing: string[];
  /** Without any variable, Flux leaves the text as it is, including `$$`. */
  isActive: boolean;
}

export async function readPostBuild(
  cluster: Cluster,
  from: OldObject,
  { substitute = {}, substituteFrom = [], substituteStrategy }: z.infer<typeof postBuild>,
  objects: Built["objects"],
  notes: AppError[],
): Promise<PostBuild> {
  const { variables } = cluster.old;
  const result: PostBuild = { known: new Map(), missing: [], isActive: substituteStrategy === "Always" };
  const used = new Set(objects.flatMap(usesIn).map(([name]) => name));
  const add = async (name: string, text: string, { file, line }: OldObject): Promise<void> => {
    const value = String(variables.resolve(text));
    const [inner] = variables.usedIn(value);
    if (inner === undefined) result.known.set(name, variables.add({ name, file, line, value, isSecret: false }));
    else if (inner.source?.key !== name || value !== inner.standIn) result.known.set(name, value);
    else result.known.set(name, await variables.addUnlessPublic({ ...inner, name }));
  };
  for (const wanted of substituteFrom) {
    const found = await cluster.find(from, wanted);
    if (found !== undefined) {
      notes.push(...gapsIn(found));
      for (const [name, text] of entriesOf(found.object)) await add(name, text, found);
      continue;
    }
    const id = idOf(from, wanted);
    result.missing.push(id);
    // If the objects use variables, the clusters presumably have an optional source, too.
    result.isActive ||= wanted.optional !== true || used.size > 0;
    const names = [...used].filter((name) => !Object.hasOwn(substitute, name));
    const effect =
      names.length > 0 ? `may set or override ${listFirst(names, 10)}` : "can make Flux replace `$$` with `$`";
    const message = `the checkout does not have the ${id}, which ${effect}`;
    notes.push(gap(`the ${id}`, from, message, `if a cluster has it, ${SAVE_FROM_CLUSTER}`));
  }
  for (const [name, text] of Object.entries(substitute)) await add(name, text, from);
  return { ...result, isActive: result.isActive || result.known.size > 0 };
}

function usesIn({ object, text }: Built["objects"][number]): [name: string, use: Use][] {
  const uses: [string, Use][] = [];
  envsubst(isExempt(object) ? "" : text, (name, use) => {
    uses.push([name, use]);
    return "";
  });
  return uses;
}

/**
 * Flux replaces variables in the YAML text, whereas a site replaces them in parsed values. A
 * variable gets its stand-in only where both give the same object, and otherwise its value.
 */
export async function substituted(
  old: OldRepository,
  built: OldObject & { text: string },
  given: PostBuild,
): Promise<OldObject> {
  const { text, problems = [], notes = [], ...rest } = built;
  const result = { ...rest, problems: [...problems], notes: [...notes], fixed: [] as Variable[] };
  if (!given.isActive || isExempt(built.object)) {
    return { ...result, object: (await attempt(result, () => unsealObject(old, built.object, built))) ?? built.object };
  }
  const { known, computed } = await usedVariables(old, built, given, result.notes);
  const values = new Map<Variable, string>();
  const render = (inserted: ReadonlyMap<Variable, string>): KubeObject => {
    const valueOf = (name: string): string => {
      const variable = known.get(name) ?? "";
      return (typeof variable === "string" ? variable : (inserted.get(variable) ?? variable.standIn)).replaceAll(
        "\n",
        "",
      );
    };
    return old.files.printed(envsubst(text, valueOf), `${formatPlace(built)}, after postBuild`)[0] ?? built.object;
  };
  // The parser's error is dropped, because it could quote a decrypted value.
  const tryRender = (inserted: ReadonlyMap<Variable, string>) =>
    attempt({ problems: [], notes: [] }, () => render(inserted));
  for (const [name, variable] of known) {
    if (typeof variable === "string") continue;
    const value = await old.variables.plaintextOf(variable);
    const kept = await tryRender(values);
    const isSame =
      typeof value !== "string" ||
      equalJson(
        old.variables.resolve(kept, (each) => (each === variable ? value : undefined)),
        await tryRender(new Map(values).set(variable, value)),
      );
    const place = old.files.lineWith(built, `\${${name}`);
    if (
      computed.has(name) ||
      kept === null ||
      old.variables.usedIn(fixedFieldsOf(kept)).includes(variable) ||
      (!isSame && !variable.isSecret)
    ) {
      if (variable.value !== undefined) values.set(variable, variable.value);
      else result.problems.push(new NeedsDecision(variable, place, "in a name, an image or an expression"));
    } else if (!isSame) {
      const message = `Flux changes the value of ${name} when it inserts it into YAML, and a site would get it unchanged`;
      const fix = `remove its line breaks, quotes or comment in ${formatPlace(variable)}, or add \`--public ${variable.name}\``;
      result.problems.push(finding(place, message, fix));
    }
  }
  const object = (await attempt(result, () => unsealObject(old, render(values), built))) ?? built.object;
  result.problems.push(...(await hiddenUses(old, built.object, object)));
  return { ...result, object, fixed: [...values.keys()] };
}

/**
 * Returns the variables for `flux build`, which reads no ConfigMap or Secret. Returns null if the
 * objects use a variable that only the clusters may have.
 */
export function inlineVariables(
  { known, missing, isActive }: PostBuild,
  objects: Built["objects"],
): Record<string, string> | null {
  if (missing.length > 0 && objects.flatMap(usesIn).some(([name]) => !known.has(name))) return null;
  const values = [...known].map(([name, each]) => [
    name,
    typeof each === "string" ? each : (each.value ?? each.standIn),
  ]);
  // Any variable turns the substitution on, also in a `flux` that knows no `substituteStrategy`.
  return isActive ? { SKERRY_UNUSED: "", ...Object.fromEntries(values) } : {};
}

/** Returns the variables that a text uses, and the names of those that it computes with. */
async function usedVariables(
  { files, variables }: OldRepository,
  built: OldObject & { text: string },
  { known: all, missing }: PostBuild,
  notes: AppError[],
): Promise<{ known: PostBuild["known"]; computed: Set<string> }> {
  const uses = usesIn(built);
  const known: PostBuild["known"] = new Map();
  for (const [name, use] of uses) {
    const place = files.lineWith(built, `\${${name}`);
    const isSecret = missing.some((id) => id.startsWith("Secret"));
    const variable =
      all.get(name) ??
      (missing.length === 0 ? undefined : await variables.addUnlessPublic({ ...place, name, isSecret }));
    if (variable === undefined) {
      const message = `\${${name}} has no value, so the bundle has nothing in its place, as with Flux unless its substitution is strict`;
      if (use !== "default") notes.push(finding(place, message, "correct the bundle if that is a mistake"));
    } else if (all.has(name) || use !== "default" || (variable as Variable).value !== undefined)
      known.set(name, variable);
    else {
      const message = `the bundle has the default of a variable, because the checkout does not have the ${missing.join(" or the ")}`;
      notes.push(finding(place, message, `if a cluster has it, ${SAVE_FROM_CLUSTER}`));
    }
  }
  return { known, computed: new Set(uses.flatMap(([name, use]) => (use === "computed" ? [name] : []))) };
}

/** A site inserts no variable into the identity of an object, a YAML key or an image. */
function fixedFieldsOf(object: KubeObject): unknown[] {
  const isFlux = object.apiVersion.includes(".fluxcd.io/");
  const leaves = leavesOf(object).map(({ leaf, path }) => {
    const isSetting =
      isFlux && path[0] === "spec" && !["values", "postBuild", "patches", "postRenderers"].includes(String(path[1]));
    return [path, isSetting || path.includes("image") ? leaf : null];
  });
  return [refOf(object), leaves];
}

/** Flux also replaces variables in the `stringData` that it has decrypted. */
async function hiddenUses({ variables }: OldRepository, sealed: KubeObject, object: KubeObject): Promise<AppError[]> {
  const keys = sealed["sops"] === undefined ? [] : Object.keys(objectAt(sealed, "stringData"));
  const problems: AppError[] = [];
  for (const variable of variables.usedIn(keys.map((key) => objectAt(object, "stringData")[key]))) {
    const value = await variables.plaintextOf(variable);
    if (typeof value !== "string" || !/\$[${]/.test(value)) continue;
    const fix =
      "with `sops edit`, write the value as the clusters have it, and add the annotation `kustomize.toolkit.fluxcd.io/substitute: disabled`";
    problems.push(
      finding(variable, "Flux replaces `${...}` and `$$` inside this encrypted value, and a site does not", fix),
    );
  }
  return problems;
}

export function hasMark(object: KubeObject, name: string, value: string): boolean {
  return marksOf(object, name).some((mark) => mark.toLowerCase() === value);
}

/** Unlike its other marks, Flux obeys this one only in lower case. */
function isExempt(object: KubeObject): boolean {
  return marksOf(object, "substitute").includes("disabled");
}

function marksOf({ metadata }: KubeObject, name: string): string[] {
  return ["labels", "annotations"].map((key) => String(objectAt(metadata, key)[`kustomize.toolkit.fluxcd.io/${name}`]));
}
