/** This file makes the files of a bundle from the objects and charts of an application. */

import { posix } from "node:path";
import { isCollection, isMap, visit } from "yaml";
import type { BundleManifest } from "../../../../shared/contract/documents/bundle-manifest.ts";
import type { LabelSelector, Labels } from "../../../../shared/contract/documents/schema-types.ts";
import { jsonPointer } from "../../../../shared/contract/documents/validate.ts";
import { isSecret, type Json, type KubeObject, objectAt, refOf } from "../../../../shared/kubernetes/kube-object.ts";
import type { Value } from "../../../../shared/render/variable-values.ts";
import { KUBE_VERSION } from "../../../build/content/helm-run.ts";
import { formatLock, type LockedChart } from "../../../build/images/lock-file.ts";
import { yamlText } from "../../../build/yaml-text.ts";
import { dnsName, takeName, type Variable } from "../application.ts";
import type { ByCluster } from "../fleet/site-values.ts";
import { equalGroups, labelOf, selectorOf } from "../fleet/variants.ts";
import { mapTexts } from "../json-leaves.ts";
import { pathsIn } from "../old/bases.ts";
import { clustersOutside, type OldRepository } from "../old/repository.ts";
import { type Form, formsOf, type Method, typeOf } from "./forms.ts";
import type { Installed, Member } from "./installed.ts";
import { type Kept, kustomizationFiles, TOP } from "./kept.ts";
import { manifestsOf, patchOverlays, valuesOverlays, variantsOf } from "./overlays.ts";
import { clusterScopedKinds } from "./scope.ts";
import { yamlTextLike } from "./yaml-text-like.ts";

export const FIRST_VERSION = "1.0.0";

/** The paths are relative to a folder, such as that of the bundle. */
export type Files = Map<string, string | Uint8Array>;
export type IgnoreRule = NonNullable<BundleManifest["drift"]["ignore"]>[number];

export interface Draft {
  name: string;
  /** Holds all files except bundle.yaml and lock.yaml. The paths of the bases begin with `../`. */
  files: Files;
  /** Lists the folders and files of the old repository that the bundle names at their old paths. */
  bases: string[];
  /** Holds the settings of bundle.yaml that do not depend on the proof or on other bundles. */
  settings: object;
  charts: Record<string, LockedChart>;
  /** Maps the names of the rollout files to their sites, in the order of the environments. */
  rollouts: Map<string, { selector: LabelSelector; clusters: string[] }>;
  /** The keys are the names of the clusters. */
  sites: Map<string, DraftSite>;
  plainSecrets: Installed[];
  /** These objects of charts have another name or namespace, so the bundle has copies of them. */
  copies: Installed[];
  ignored: IgnoreRule[];
}

export interface DraftSite {
  labels: Labels;
  /** Holds the values for the site record. A value is undefined if only the cluster knows it. */
  values: Map<string, Value | undefined>;
  /** Holds the cluster's own variables, by their names in the bundle. */
  variables: Map<string, Variable>;
}

export interface Content {
  members: readonly [Member, ...Member[]];
  phases: NonNullable<BundleManifest["phases"]>;
  /** This is false if the fleet also has clusters that are not among the members. */
  isEverywhere: boolean;
  /** Without this, the bundle has copies of all objects and values. */
  kept: Kept | null;
}

export function draftOf(old: OldRepository, { members, phases, isEverywhere, kept }: Content, method: Method): Draft {
  const [
    {
      application: { name: bundle, cluster },
      charts,
    },
  ] = members;
  const { forms, values } = formsOf(old, members, method, kept);
  // The forms have escaped each `${` that is no variable, which a base need not do.
  const plainText = new RegExp(String.raw`(?<!\$)\$\{(?!(?:${[...values.keys(), "(?!)"].join("|")})\})`, "g");
  const escaped = (object: KubeObject) => mapTexts(object, (text) => text.replaceAll(plainText, "$$$&"));
  const allEscaped = (some: Form["marked"]) => new Map([...some].map(([name, object]) => [name, escaped(object)]));
  const ofBases = allEscaped(kept?.objects ?? new Map());
  for (const form of forms) form.marked = allEscaped(form.marked);
  const variants = variantsOf(forms);
  const byName = manifestsOf(variants, ofBases);
  const manifests = [...byName.values()];
  const patched = patchOverlays(bundle, variants, byName, ofBases);
  const patches = patched.flatMap((overlay) => overlay.patches);
  const objects = members.flatMap((member) => member.objects);
  const allCharts = members.flatMap((member) => member.charts);
  const all = [...objects.map(({ object }) => object), ...allCharts.flatMap(({ built }) => built)];
  const files: Files = new Map(charts.flatMap((chart) => chart.files));
  const fileNames = new Set<string>();
  for (const [file, some] of Map.groupBy(manifests, (each) => each.file)) {
    const title = dnsName(posix.basename(file).replace(/(?:\.sops|\.enc)?\.\w+$/, "")).replace(
      /^(?:kustomization)?$/,
      "generated",
    );
    const texts = some.toSorted((a, b) => a.line - b.line).map((each) => yamlTextLike(each.object, old.files, [each]));
    files.set(`manifests/${takeName(title, fileNames)}.yaml`, texts.join("---\n"));
  }
  const manifestFiles = [...fileNames].map((name) => `manifests/${name}.yaml`);
  for (const [path, content] of kept ? kustomizationFiles(old, kept, manifestFiles) : []) files.set(path, content);
  for (const each of patched) files.set(each.file, each.patches.map((patch) => yamlText(patch)).join("---\n"));
  const ofValues: object[] = [];
  const entries = charts.map(({ release, path }, index) => {
    const { chart, name: releaseName, namespace } = release;
    const file = charts.length === 1 ? "values.yaml" : `${releaseName}.values.yaml`;
    const { common, overlays } = valuesOverlays(bundle, variants, index);
    const shared = kept?.values[index] ?? [];
    for (const each of shared) {
      const content = each.pointer === "" ? old.files.bytes(each.file) : yamlTextLike(each.values, old.files, [each]);
      files.set(`${TOP}/${each.path}`, content);
    }
    files.set(file, yamlTextLike(common, old.files, release.values));
    for (const each of overlays) {
      const own = `values/${charts.length === 1 ? "" : `${releaseName}/`}${each.file}`;
      files.set(own, yamlText(each.values));
      ofValues.push({ sites: each.sites, values: own, ...(charts.length > 1 && { releaseName }) });
    }
    return withoutEmpty({
      helm: typeof chart === "string" ? path : chart,
      releaseName,
      namespace,
      values: shared.length === 0 ? file : [...shared.map((each) => `${TOP}/${each.path}`), file],
      skipHooks: [...new Set(members.flatMap((member) => member.charts[index]?.skipHooks ?? []))],
    });
  });
  const kubeVersion = charts
    .map((chart) => chart.kubeVersion)
    .toSorted()
    .at(-1);
  const isSealed = (text: Json): boolean => old.variables.usedIn(text).some((each) => each.isSecret);
  const hasPlainValue = (object: KubeObject): boolean =>
    isSecret(object) &&
    !Object.values({ ...objectAt(object, "data"), ...objectAt(object, "stringData") }).every(isSealed);
  const plain = all.filter(hasPlainValue);
  const secrets = new Set(
    forms.flatMap(({ variables }) => [...variables].flatMap(([name, each]) => (each.isSecret ? name : []))),
  );
  const hasUnread = cluster !== "" && clustersOutside(old, old.entry).length > 0;
  const declared = [...values]
    .filter(([name]) => !secrets.has(name))
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, own]) => {
      // Other clusters may get the bundle later, and must then not inherit the value of these.
      const mayDiffer =
        hasUnread || ((!isEverywhere || own.includes(undefined)) && old.variables.hasSeveralValues(name));
      return declarationOf(name, own, forms, mayDiffer);
    });
  const variantOf = new Map(variants.flatMap(({ name, forms: same }) => same.map((form) => [form, name])));
  // A site without the label of a variant must not get the files as they are, which are one
  // variant.
  const selectorFor = (some: readonly Form[]): LabelSelector => {
    const names = new Set(some.map((form) => variantOf.get(form)));
    return cluster === ""
      ? {}
      : selectorOf(
          bundle,
          variants.flatMap(({ name }) => (names.has(name) ? name : [])),
        );
  };
  const rollouts = [...Map.groupBy(forms, ({ member }) => member.application.environment?.rollout ?? bundle)];
  const settings = {
    content: withoutEmpty({
      ...(entries.length === 1 ? entries[0] : { charts: entries }),
      kubeVersion: kubeVersion === KUBE_VERSION ? undefined : kubeVersion,
      apiVersions: [...new Set(allCharts.flatMap((chart) => chart.apiVersions))],
      ...(ofBases.size > 0 ? { kustomize: "." } : manifests.length > 0 && { manifests: "manifests" }),
      ...(charts.length === 0 && { namespace: kept?.namespace }),
    }),
    rollouts: rollouts.length > 1 ? rollouts.map(([name]) => name) : [],
    scope: [{ sites: selectorFor(forms) }],
    variables: Object.fromEntries(declared.map(({ name, declaration }) => [name, declaration])),
    secretVariables: [...secrets].toSorted(),
    plainSecrets: [
      ...new Set(
        [...plain, ...patches.filter(isSecret)].map(refOf).map(({ namespace, name }) => `${namespace}/${name}`),
      ),
    ],
    clusterScoped: clusterScopedKinds(all),
    overlays: [...ofValues, ...patched.map(({ sites, file }) => ({ sites, patch: file }))],
    phases,
  };
  return {
    name: bundle,
    files,
    bases: [...pathsIn(kept?.kustomization ?? {}), ...(kept?.values.flat().map(({ path }) => path) ?? [])],
    settings,
    charts: Object.assign({}, ...charts.map(({ locked }) => locked)),
    rollouts: new Map(
      rollouts.map(([name, some]) => [
        name,
        { selector: selectorFor(some), clusters: some.map(({ member }) => member.application.cluster) },
      ]),
    ),
    sites: new Map(
      forms.map((form, index) => {
        const own = new Map(declared.flatMap(({ name, bySite }) => (bySite === null ? [] : [[name, bySite[index]]])));
        const labels = { [labelOf(bundle)]: variantOf.get(form) ?? "" };
        return [form.member.application.cluster, { labels, values: own, variables: form.variables }];
      }),
    ),
    plainSecrets: objects.filter(({ object }) => hasPlainValue(object)),
    copies: manifests.filter(({ chart }) => chart !== undefined),
    ignored: distinct(
      members.flatMap(({ application: { ignored }, objects: own }) =>
        own.flatMap(({ object }) =>
          ignoreRule(
            object,
            ignored.flatMap((pathsOf) => pathsOf(object)),
          ),
        ),
      ),
    ),
  };
}

/** A variable has either a default that is right for all clusters, or a value for each site. */
function declarationOf(
  name: string,
  values: ByCluster<Value>,
  forms: readonly Form[],
  mayDiffer: boolean,
): { name: string; declaration: object; bySite: ByCluster<Value> | null } {
  const isUsed = (index: number): boolean => values[index] !== undefined || forms[index]?.variables.has(name) === true;
  const used = new Set(values.filter((_, index) => isUsed(index)));
  const first = values.find((each) => each !== undefined);
  if (used.size === 1 && first !== undefined && !mayDiffer)
    return { name, declaration: { ...typeOf(first), default: first }, bySite: null };
  // A site needs a value even for a variable that none of its objects has.
  const unused = typeof first === "number" ? 0 : typeof first === "boolean" ? false : "unused";
  return { name, declaration: typeOf(first), bySite: values.map((value, index) => (isUsed(index) ? value : unused)) };
}

function distinct(rules: readonly IgnoreRule[]): IgnoreRule[] {
  return equalGroups(rules, (rule) => rule).map(([rule]) => rule);
}

/** A bundle cannot ignore its own label, so a pointer that covers all labels is divided. */
export function ignoreRule(object: KubeObject, pointers: readonly string[]): IgnoreRule[] {
  const { kind, namespace, name } = refOf(object);
  const labels = Object.keys(objectAt(object.metadata, "labels")).map((key) =>
    jsonPointer(["metadata", "labels", key]),
  );
  const parts: Record<string, string[]> = {
    "/metadata": [...labels, "/metadata/annotations"],
    "/metadata/labels": labels,
  };
  const paths = [...new Set(pointers.flatMap((pointer) => parts[pointer] ?? pointer))];
  return paths.length === 0 ? [] : [{ kind, ...(namespace !== "" && { namespace }), name, paths }];
}

function withoutEmpty(settings: object): object {
  return Object.fromEntries(
    Object.entries(settings).filter(([, value]) => !["{}", "[]", undefined].includes(JSON.stringify(value))),
  );
}

const TAKEOVER_COMMENT = ` The rules from here on prevent a restart at the takeover. Remove them in the next version,
 which then pins the images and updates these fields.`;
const REQUIRES_COMMENT = `## Uncomment these lines after the takeover. With them, a site would refuse the dry run until it
## has taken over the required bundles.
# requires:
`;

interface Additions {
  requires?: readonly string[];
  /** These fields are ignored only for the takeover. */
  takeover?: readonly IgnoreRule[];
  images?: Record<string, string>;
}

export function filesOf(draft: Draft, { requires = [], takeover = [], images = {} }: Additions): Files {
  const settings = withoutEmpty({
    kind: "BundleSource/v1",
    name: draft.name,
    version: FIRST_VERSION,
    ...draft.settings,
    drift: withoutEmpty({ ignore: [...draft.ignored, ...distinct(takeover)] }),
  });
  const text = yamlText(settings, (document) => {
    visit(document, (_, node, parents) => {
      if (isCollection(node) && parents.length > 1) node.flow = JSON.stringify(node).length <= 80;
    });
    const first = document.getIn(["drift", "ignore", draft.ignored.length]);
    if (isMap(first)) first.commentBefore = TAKEOVER_COMMENT;
  });
  const required = requires.map((bundle) => `#   - { bundle: "${bundle}", atLeast: ${FIRST_VERSION} }\n`).join("");
  const hasLock = Object.keys({ ...images, ...draft.charts }).length > 0;
  return new Map([
    ["bundle.yaml", required === "" ? text : text + REQUIRES_COMMENT + required],
    ...(hasLock ? [["lock.yaml", formatLock({ images, sizes: {}, charts: draft.charts })] as const] : []),
    ...draft.files,
  ]);
}
