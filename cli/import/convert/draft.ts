/** This file makes the files of a bundle from the objects and charts of an application. */
import { posix } from "node:path";
import { isCollection, isMap, visit } from "yaml";
import type { BundleManifest } from "../../../shared/documents/bundle-manifest.ts";
import { jsonPointer } from "../../../shared/documents/validate.ts";
import { isSecret, type Json, type KubeObject, objectAt, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { KUBE_VERSION } from "../../build/content/helm.ts";
import { formatLock, type LockedChart } from "../../build/images/lock-file.ts";
import { yamlText } from "../../build/yaml-text.ts";
import { type Application, dnsName, takeName, type Variable } from "../application.ts";
import { mapTexts } from "../json-leaves.ts";
import { mergedValues } from "../old/helm-values.ts";
import type { OldRepository } from "../old/repository.ts";
import { typed } from "../old/variables.ts";
import { type BundleChart, type Installed, nameOf } from "./installed.ts";
import { patchFor } from "./patches.ts";
import { clusterScopedKinds } from "./scope.ts";
import { yamlTextLike } from "./yaml-text-like.ts";

export const FIRST_VERSION = "1.0.0";

/** The paths are relative to a folder, such as that of the bundle. */
export type Files = Map<string, string | Uint8Array>;
export type IgnoreRule = NonNullable<BundleManifest["drift"]["ignore"]>[number];

export interface Draft {
  name: string;
  /** Holds all files except bundle.yaml and lock.yaml. */
  files: Files;
  /** Holds the settings of bundle.yaml that do not depend on the proof or on other bundles. */
  settings: object;
  charts: Record<string, LockedChart>;
  /** The keys are the names in the bundle, which are unique there. */
  variables: Map<string, Variable>;
  plainSecrets: Installed[];
  /** These objects of charts have another name or namespace, so the bundle has copies of them. */
  copies: Installed[];
  ignored: IgnoreRule[];
}

export interface Content {
  objects: readonly Installed[];
  charts: readonly BundleChart[];
  phases: NonNullable<BundleManifest["phases"]>;
}

/** The bundle has the values of the `fixed` variables in its files, and declares all others. */
export function draftOf(
  old: OldRepository,
  application: Application,
  { objects, charts, phases }: Content,
  fixed: readonly Variable[],
): Draft {
  const ofCharts = new Map(charts.flatMap(({ built }) => built.map((object) => [nameOf(object), object])));
  const wanted = new Map(objects.map(({ object }) => [nameOf(object), object]));
  const manifests = objects.filter(({ object }) => !ofCharts.has(nameOf(object)));
  const patches = [...ofCharts].flatMap(([name, object]) => patchFor(object, wanted.get(name)));
  const values = charts.map(({ release }) => mergedValues(release));
  const taken = new Set<string>();
  const used = old.variables.usedIn([manifests.map(({ object }) => object), patches, values]);
  const names = new Map(
    used
      .filter((each) => each.value === undefined || !fixed.includes(each))
      .map((each) => [each, takeName(each.name, taken, "_")]),
  );
  /** Text that a site would take for a variable or an escape gets one more `$`. */
  const asSource = <T extends Json>(json: T, escaped: RegExp): T => {
    const plain = old.variables.resolve(json, (each) => (names.has(each) ? undefined : each.value));
    return old.variables.resolve(
      mapTexts(plain, (text) => text.replaceAll(escaped, "$$$&")),
      (each) => `\${${names.get(each)}}`,
    );
  };
  const files: Files = new Map(charts.flatMap((chart) => chart.files));
  const fileNames = new Set<string>();
  for (const [file, some] of Map.groupBy(manifests, (each) => each.file)) {
    const title = dnsName(posix.basename(file).replace(/(?:\.sops|\.enc)?\.\w+$/, "")).replace(
      /^(?:kustomization)?$/,
      "generated",
    );
    const texts = some
      .toSorted((a, b) => a.line - b.line)
      .map((each) => yamlTextLike(asSource(each.object, /\$\{/g), old.files, [each]));
    files.set(`manifests/${takeName(title, fileNames)}.yaml`, texts.join("---\n"));
  }
  if (patches.length > 0)
    files.set("patches.yaml", patches.map((patch) => yamlText(asSource(patch, /\$\{/g))).join("---\n"));
  const entries = charts.map(({ release, path, skipHooks }, index) => {
    const { chart, name: releaseName, namespace } = release;
    const file = charts.length === 1 ? "values.yaml" : `${releaseName}.values.yaml`;
    // The build keeps a `$${` from a repository's chart, and treats that of a folder as an escape.
    const escaped = new RegExp(
      String.raw`\$\{(?:${[...taken, "(?!)"].join("|")})\}${typeof chart === "string" ? String.raw`|\$\$\{` : ""}`,
      "g",
    );
    files.set(file, yamlTextLike(asSource(values[index] ?? {}, escaped), old.files, release.values));
    return withoutEmpty({
      helm: typeof chart === "string" ? path : chart,
      releaseName,
      namespace,
      values: file,
      skipHooks,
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
  const plain = [...wanted.values(), ...ofCharts.values()].filter(hasPlainValue);
  const declared = [...names].toSorted(([, a], [, b]) => (a < b ? -1 : 1));
  const settings = {
    content: withoutEmpty({
      ...(entries.length === 1 ? entries[0] : { charts: entries }),
      kubeVersion: kubeVersion === KUBE_VERSION ? undefined : kubeVersion,
      apiVersions: [...new Set(charts.flatMap((chart) => chart.apiVersions))],
      manifests: manifests.length === 0 ? undefined : "manifests",
    }),
    scope: [{ sites: {} }],
    variables: Object.fromEntries(
      declared.flatMap(([each, name]) => (each.isSecret ? [] : [[name, declarationOf(each)]])),
    ),
    secretVariables: declared.flatMap(([each, name]) => (each.isSecret ? [name] : [])),
    plainSecrets: [
      ...new Set(
        [...plain, ...patches.filter(isSecret)].map(refOf).map(({ namespace, name }) => `${namespace}/${name}`),
      ),
    ],
    clusterScoped: clusterScopedKinds([...wanted.values(), ...ofCharts.values()]),
    overlays: patches.length === 0 ? [] : [{ sites: {}, patch: "patches.yaml" }],
    phases,
    restartOnChange: true,
  };
  return {
    name: application.name,
    files,
    settings,
    charts: Object.assign({}, ...charts.map(({ locked }) => locked)),
    variables: new Map(declared.map(([each, name]) => [name, each])),
    plainSecrets: objects.filter(({ object }) => hasPlainValue(object)),
    copies: manifests.filter(({ chart }) => chart !== undefined),
    ignored: objects.flatMap(({ object }) =>
      ignoreRule(
        object,
        application.ignored.flatMap((pathsOf) => pathsOf(object)),
      ),
    ),
  };
}

function declarationOf({ value }: Variable): object {
  if (value === undefined) return {};
  const type = typeof typed(value);
  return { ...(type !== "string" && { type: type === "number" ? "integer" : type }), default: typed(value) };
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
    drift: withoutEmpty({ ignore: [...draft.ignored, ...takeover] }),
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
    ...(hasLock ? [["lock.yaml", formatLock({ images, charts: draft.charts })] as const] : []),
    ...draft.files,
  ]);
}
