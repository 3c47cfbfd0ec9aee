/** This file writes what each cluster has of an application with the variables of one bundle. */
import type { VariableDeclaration } from "../../../../shared/contract/documents/variable.ts";
import type { Json, JsonObject, KubeObject } from "../../../../shared/kubernetes/kube-object.ts";
import type { Value } from "../../../../shared/render/variable-values.ts";
import { takeName, type Variable } from "../application.ts";
import { type ByCluster, SiteValues, VALUE_MAX_LENGTH } from "../fleet/site-values.ts";
import { equalGroups, ownValues } from "../fleet/variants.ts";
import { mapTexts } from "../json-leaves.ts";
import { mergedValues } from "../old/helm-values.ts";
import type { OldRepository } from "../old/repository.ts";
import { typed, type Variables, variableNameOf } from "../old/variables.ts";
import { type Member, nameOf } from "./installed.ts";
import { type Kept, markedBases } from "./kept.ts";

/** Says how a draft expresses the differences between clusters. The rest becomes overlays. */
export interface Method {
  /** The variables of the old repository stay variables. */
  keepsVariables: boolean;
  /** Single values that differ in these places become variables. */
  extracts: readonly ("objects" | "values")[];
  /**
   * The charts are rendered as in the first cluster, and patches give the objects of the others.
   */
  patchesCharts: boolean;
}

/** Holds a member as the files of a bundle would have it, with `${NAME}` for each variable. */
export interface Form {
  member: Member;
  /** The keys are the names in the bundle. */
  variables: Map<string, Variable>;
  /** The cluster needs the objects in `wanted`, and the charts give those in `built`. */
  wanted: Map<string, KubeObject>;
  built: Map<string, KubeObject>;
  /** Holds the objects of the bases, with a mark on each field that this cluster overrides. */
  marked: Map<string, KubeObject>;
  /** Holds the values of each chart, without those that it takes from the bases. */
  values: JsonObject[];
}

export function formsOf(
  old: OldRepository,
  members: readonly Member[],
  method: Method,
  kept: Kept | null,
): { forms: Form[]; values: Map<string, ByCluster<Value>> } {
  const { variables } = old;
  const secrets = new Set(
    members.flatMap((each) => usedBy(variables, each).flatMap(({ name, isSecret }) => (isSecret ? name : []))),
  );
  const forms = members.map((member) => {
    const form = formOf(variables, member, method, secrets);
    if (kept === null) return form;
    const { objects, values } = markedBases(old, kept, member);
    return { ...form, marked: objects, values: form.values.map((own, chart) => ownValues(own, values[chart] ?? {})) };
  });
  const names = new Set(forms.flatMap((form) => [...form.variables.keys()]));
  const site = new SiteValues(
    new Map([...names].map((name) => [name, ofOneType(forms.map((form) => form.variables.get(name)?.value))])),
  );
  const [first] = forms;
  if (method.patchesCharts)
    for (const form of forms) Object.assign(form, { built: first?.built, values: first?.values });
  const objects = new Map(method.extracts.includes("objects") ? forms.flatMap(({ wanted }) => [...wanted]) : []);
  for (const [name, { kind, metadata }] of objects) {
    if (/^(?:Secret|CustomResourceDefinition|(?:Cluster)?Role)$/.test(kind)) continue;
    if (!method.patchesCharts && forms.some(({ built }) => built.has(name))) continue;
    const results = site.extract(
      forms.map(({ wanted }) => wanted.get(name)),
      [metadata.name],
      forms.map(({ marked }) => marked.get(name)),
    );
    for (const [index, object] of results.entries()) if (object !== undefined) forms[index]?.wanted.set(name, object);
  }
  if (method.extracts.includes("values")) {
    const all = forms.map(({ values }) => values);
    const countOf = (some: readonly unknown[]): number => equalGroups(some, (each) => each).length;
    // The build runs Helm for each variable, so variables must at least save a values file.
    const results =
      countOf(new SiteValues().extract(all, ["chart"])) < countOf(all) ? site.extract(all, ["chart"]) : all;
    for (const [index, form] of forms.entries()) form.values = results[index] ?? [];
  }
  return { forms, values: site.variables };
}

function usedBy(variables: Variables, { objects, charts }: Member): Variable[] {
  return variables.usedIn([objects.map(({ object }) => object), charts.map(({ release }) => mergedValues(release))]);
}

function formOf(variables: Variables, member: Member, { keepsVariables }: Method, secrets: ReadonlySet<string>): Form {
  const { application, objects, charts } = member;
  const isKept = (each: Variable): boolean =>
    each.value === undefined ||
    (keepsVariables && !application.fixed.includes(each) && each.value.length <= VALUE_MAX_LENGTH);
  const taken = new Set<string>();
  const titleOf = ({ name, isSecret }: Variable): string => {
    // Another cluster may have encrypted the value, and a variable is secret at all sites or none.
    if (!isSecret) return secrets.has(name) && application.cluster !== "" ? `${name}_2` : name;
    return application.cluster === ""
      ? name
      : variableNameOf(name.replace(`${variableNameOf(application.cluster)}_`, ""));
  };
  const names = new Map(
    usedBy(variables, member)
      .filter(isKept)
      .map((each) => [each, takeName(titleOf(each), taken, "_")]),
  );
  /** Text that a site would take for a variable or an escape gets one more `$`. */
  const asSource = <T extends Json>(json: T, escaped: RegExp): T => {
    const plain = variables.resolve(json, (each) => (names.has(each) ? undefined : each.value));
    return variables.resolve(
      mapTexts(plain, (text) => text.replaceAll(escaped, "$$$&")),
      (each) => `\${${names.get(each)}}`,
    );
  };
  const byName = (some: readonly KubeObject[]) => new Map(some.map((each) => [nameOf(each), asSource(each, /\$\{/g)]));
  return {
    member,
    variables: new Map([...names].map(([each, name]) => [name, each])),
    wanted: byName(objects.map(({ object }) => object)),
    marked: new Map(),
    built: byName(charts.flatMap(({ built }) => built)),
    values: charts.map(({ release }) => {
      // The build keeps a `$${` from a repository's chart, and treats that of a folder as an
      // escape.
      const escape = typeof release.chart === "string" ? String.raw`|\$\$\{` : "";
      return asSource(
        mergedValues(release),
        new RegExp(String.raw`\$\{(?:${[...taken, "(?!)"].join("|")})\}${escape}`, "g"),
      );
    }),
  };
}

/** A variable has one type, so `7` stays text if another cluster has `07`. */
function ofOneType(texts: ByCluster<string>): ByCluster<Value> {
  const types = new Set(texts.flatMap((text) => (text === undefined ? [] : typeof typed(text))));
  return types.size > 1 ? texts : texts.map((text) => text && typed(text));
}

export function typeOf(value: Value | undefined): Pick<VariableDeclaration, "type"> {
  return typeof value === "number" ? { type: "integer" } : typeof value === "boolean" ? { type: "boolean" } : {};
}
