/** This file reads a HelmRelease as Flux's helm-controller does. */
import * as z from "zod/mini";
import { jsonPointer, validate } from "../../../../shared/contract/documents/validate.ts";
import { sha256Hex } from "../../../../shared/crypto/sha256.ts";
import { type KubeObject, objectAt, refOf } from "../../../../shared/kubernetes/kube-object.ts";
import { isRegExp } from "../../../build/bundle-source.ts";
import {
  type Application,
  addFindings,
  formatPlace,
  type OldObject,
  type Release,
  type Variable,
} from "../application.ts";
import { attempt, finding, type Gap, gap, readSpec } from "../findings.ts";
import { leavesOf } from "../json-leaves.ts";
import { chartAt } from "../old/charts.ts";
import { entriesOf, withSecretLeaves } from "../old/encrypted.ts";
import { pathOf } from "../old/files.ts";
import { literalParameter, parseValues, readValuesFile, type Values } from "../old/helm-values.ts";
import { transform } from "../old/kustomize.ts";
import type { OldRepository } from "../old/repository.ts";
import { type Cluster, commonMetadata, dependsOn, FLUX_NAMESPACE, idOf, reference } from "./cluster.ts";
import { patchSettings, suspendedNote, withMetadata, withPatches } from "./kustomization.ts";

const text = z.string();
const flag = z.boolean();
const chartSpec = z.object({
  chart: text,
  sourceRef: reference,
  version: z.optional(z.coerce.string()),
  valuesFiles: z.optional(z.array(text)),
});
const valuesReference = z.extend(
  reference,
  z.partial(z.object({ valuesKey: text, targetPath: text, optional: flag, literal: flag })).shape,
);
const pattern = text.check(z.refine(isRegExp, "must be a regular expression without flags"));
const target = z.partial(
  z.object({ group: pattern, version: pattern, kind: pattern, name: pattern, namespace: pattern }),
);
const action = z.partial(z.object({ crds: text, skipCRDs: flag, createNamespace: flag, disableHooks: flag }));
const schema = z.partial(
  z.object({
    chart: z.object({ spec: chartSpec }),
    chartRef: reference,
    releaseName: text,
    targetNamespace: text,
    values: z.record(text, z.json()),
    valuesFrom: z.array(valuesReference),
    postRenderers: z.array(z.object({ kustomize: patchSettings })),
    driftDetection: z.object({
      ignore: z.optional(z.array(z.object({ paths: z.array(text), target: z.optional(target) }))),
    }),
    install: action,
    upgrade: action,
    suspend: flag,
    commonMetadata,
    dependsOn,
  }),
);
/** These settings say how Flux works, and do not change the objects. */
const HARMLESS =
  /(?:^|\.)(?:interval|timeout|apiVersion|kubeConfig|maxHistory|storageNamespace|remediation|strategy|cleanupOnFail|replace|disableWait\w*|mode|rollback|uninstall)$/;

export async function addHelmRelease(cluster: Cluster, from: OldObject, application: Application): Promise<void> {
  const { old } = cluster;
  const spec = readSpec(schema, from, HARMLESS, application.notes);
  const { targetNamespace, install = {}, upgrade = {} } = spec;
  const { file, line, build } = from;
  if (spec.suspend) application.notes.push(suspendedNote(from));
  application.dependsOn.push(...(spec.dependsOn ?? []).map((each) => idOf(from, { ...each, kind: "HelmRelease" })));
  const name = shortened(spec.releaseName ?? [targetNamespace, from.object.metadata.name].filter(Boolean).join("-"));
  const namespace = targetNamespace ?? (refOf(from.object).namespace || FLUX_NAMESPACE);
  const postRender = async (rendered: KubeObject[]): Promise<KubeObject[]> => {
    // Helm gives no hook to a post renderer.
    const hooks = rendered.filter(({ metadata }) => "helm.sh/hook" in objectAt(metadata, "annotations"));
    let objects = rendered.filter((each) => !hooks.includes(each));
    for (const { kustomize } of spec.postRenderers ?? []) {
      objects = await transform(old, objects, old.variables.resolve(withPatches({}, kustomize)), from);
    }
    return [...objects.map((each) => withMetadata(each, spec.commonMetadata)), ...(upgrade.disableHooks ? [] : hooks)];
  };
  const skipCrds = (install.crds === "Skip" || install.skipCRDs === true) && (upgrade.crds ?? "Skip") === "Skip";
  const keepsCrds = !skipCrds && upgrade.crds !== "CreateReplace";
  const chart = await chartOf(cluster, from, spec, application);
  const release: Release = {
    file,
    line,
    build,
    name,
    namespace,
    parameters: [],
    skipCrds,
    keepsCrds,
    postRender,
    ...chart,
  };
  for (const each of spec.valuesFrom ?? [])
    await attempt(application, () => addValues(cluster, from, each, release, application));
  release.values.push({ file, line, pointer: "/spec/values", values: spec.values ?? {} });
  const inline = new Set(leavesOf(spec.values ?? {}).map(({ path }) => path.join(".")));
  for (const { path } of release.parameters.filter((each) => inline.has(each.path))) {
    const message = `both values and a targetPath set ${path}, and which one Flux uses depends on the other values`;
    application.notes.push(finding(from, message, "compare values.yaml with `helm get values`"));
  }
  // At the top level, Flux always prefers `values`.
  release.parameters = release.parameters.filter(({ path }) => path.includes(".") || !inline.has(path));
  application.releases.push(release);
  application.notes.push(...gapsOf(spec, release));
  application.fixed.push(...old.variables.usedIn(spec.postRenderers));
  for (const rule of spec.driftDetection?.ignore ?? []) {
    // The empty pointer stands for the whole object, whose metadata a bundle cannot ignore.
    const whole = (object: KubeObject) =>
      Object.keys(object).flatMap((key) => (/^(?:apiVersion|kind|metadata)$/.test(key) ? [] : [`/${key}`]));
    application.ignored.push((object) =>
      matches(rule.target ?? {}, object) ? rule.paths.flatMap((path) => path || whole(object)) : [],
    );
  }
  if (install.createNamespace && namespace !== refOf(from.object).namespace) {
    application.namespaces.push({
      apiVersion: "v1",
      kind: "Namespace",
      metadata: { name: namespace, labels: { name: namespace } },
    });
  }
}

/** Helm renders the chart, but no tool does the work of helm-controller without a cluster. */
function gapsOf(spec: z.infer<typeof schema>, release: Release): Gap[] {
  const settings = ["valuesFrom", "postRenderers", "commonMetadata"] as const;
  const imitated = settings.filter((key) => Object.keys(spec[key] ?? {}).length > 0);
  const gaps = [...imitated, ...(release.withoutDefaults ? ["valuesFiles"] : [])].map((key) =>
    gap(
      `how Flux applies ${key}`,
      release,
      `the import has imitated the ${key} of a HelmRelease, which no tool renders`,
    ),
  );
  const message = "Flux adds the digest of an OCIRepository to the chart's version, which labels may show";
  return release.hasDigestInVersion ? [...gaps, gap("the version of the chart", release, message)] : gaps;
}

/** Helm allows 53 characters, so Flux replaces the end of a longer name with a hash. */
function shortened(name: string): string {
  return name.length <= 53 ? name : `${name.slice(0, 40)}-${sha256Hex(name).slice(0, 12)}`;
}

function matches(selector: z.infer<typeof target>, object: KubeObject): boolean {
  const [version, group = ""] = object.apiVersion.split("/").toReversed();
  const fields: Record<string, string | undefined> = { ...refOf(object), group, version };
  return Object.entries(selector).every(
    ([key, pattern]) => !pattern || new RegExp(`^(?:${pattern})$`).test(fields[key] ?? ""),
  );
}

async function chartOf(
  cluster: Cluster,
  release: OldObject,
  { chart, chartRef }: z.infer<typeof schema>,
  application: Application,
): Promise<Pick<Release, "chart" | "values" | "hasDigestInVersion" | "withoutDefaults">> {
  const specOf = (source: OldObject) => {
    addFindings(application, source);
    const spec = objectAt(source.object, "spec");
    if ("verify" in spec)
      application.notes.push(
        finding(
          source,
          "Skerry does not verify the signature of a chart",
          "verify the archive in locked-charts yourself",
        ),
      );
    return spec;
  };
  const from = chartRef === undefined ? release : await cluster.require(release, chartRef);
  if (chartRef?.kind === "OCIRepository") {
    const spec = specOf(from);
    const { semver, tag, digest } = objectAt(spec, "ref");
    const version = String(semver ?? tag ?? "")
      .replace("_", "+")
      .replace(/^latest$|@.*/, "");
    if (digest !== undefined && version === "")
      throw finding(from, "a bundle names a chart by its version, not by a digest", "add ref.tag");
    return { chart: chartAt(String(spec["url"]), "", version, from), values: [], hasDigestInVersion: true };
  }
  const {
    chart: name,
    version,
    sourceRef,
    valuesFiles = [],
  } = chart?.spec ?? validate(chartSpec, from.object["spec"], formatPlace(from));
  if (sourceRef.kind === "HelmRepository") {
    if (valuesFiles.some((each) => pathOf(each) !== "values.yaml")) {
      throw finding(from, "valuesFiles names files inside a downloaded chart", "copy their content into spec.values");
    }
    const source = await cluster.require(from, sourceRef);
    return { chart: chartAt(String(specOf(source)["url"]), name, version, source), values: [] };
  }
  const { top, folder } = await cluster.folderOf(from, sourceRef, name, application.notes);
  const read = (file: string): Promise<Values> =>
    readValuesFile(cluster.old, pathOf(top, file), release.object.metadata.name, from);
  return { chart: folder, values: await Promise.all(valuesFiles.map(read)), withoutDefaults: valuesFiles.length > 0 };
}

async function addValues(
  cluster: Cluster,
  from: OldObject,
  wanted: z.infer<typeof valuesReference>,
  release: Release,
  application: Application,
): Promise<void> {
  const { old } = cluster;
  const { valuesKey = "values.yaml", targetPath, optional, literal } = wanted;
  const found = await (optional || targetPath !== undefined
    ? cluster.find(from, wanted)
    : cluster.require(from, wanted));
  const given = found && entriesOf(found.object).get(valuesKey);
  if (given === undefined && (optional || found !== undefined)) {
    const message = `the checkout has no ${valuesKey} in the ${idOf(from, wanted)}, so the bundle lacks these values`;
    (optional ? application.notes : application.problems).push(
      gap(`the ${idOf(from, wanted)}`, from, message, "if the clusters have them, add them to the checkout"),
    );
    return;
  }
  if (found !== undefined) addFindings(application, found);
  application.fixed.push(...old.variables.usedIn(given));
  const content = String(old.variables.resolve(given ?? ""));
  const whole = old.variables.usedIn(content).find(({ standIn }) => standIn === content);
  if (targetPath === undefined) {
    const { file, line } = found ?? from;
    const plain = (): Values => ({ file, line, pointer: "/data", values: parseValues(content, { file, line }) });
    release.values.push(whole === undefined ? plain() : await encryptedValues(old, whole, release.name));
    return;
  }
  const unknown = { ...from, name: `${wanted.name}_${valuesKey}`, isSecret: wanted.kind === "Secret" };
  const variable =
    given === undefined || whole !== undefined ? await old.variables.addUnlessPublic(whole ?? unknown) : undefined;
  const plaintext = variable?.isSecret && !literal ? await old.variables.plaintextOf(variable) : undefined;
  if (typeof plaintext === "string" && /[\\,]|^\{|^(["']).*\1$/s.test(plaintext)) {
    const message = `Flux reads ${valuesKey} as an argument of \`helm --set\`, which changes it, and a site would get it unchanged`;
    throw finding(from, message, "write the value without quotes and escapes, and add `literal: true`");
  }
  const value = variable?.value ?? variable?.standIn ?? content;
  const quoted = literal ? literalParameter(value) : /^(["'])(.*)\1$/s.exec(value)?.[2];
  release.parameters.push({ path: targetPath, value: quoted ?? value, isString: quoted !== undefined });
}

/** If a Secret has the whole values file as one encrypted text, each value in it is a secret. */
async function encryptedValues(old: OldRepository, whole: Variable, title: string): Promise<Values> {
  const { file, line, source = { file } } = whole;
  if (source.key === undefined && !("data" in Object(old.files.documents(file)[0]?.value)))
    return readValuesFile(old, file, title, whole);
  const plaintext = await old.variables.plaintextOf(whole);
  if (typeof plaintext !== "string") {
    throw finding(
      whole,
      `the names of these Helm values are encrypted too, and ${plaintext?.message}`,
      String(plaintext?.fix),
    );
  }
  // The parser's error is dropped, because it could quote a decrypted value.
  const parsed = await attempt({ problems: [], notes: [] }, () => parseValues(plaintext, whole));
  if (parsed === null) throw finding(whole, "the decrypted values are not valid YAML", "correct them with `sops edit`");
  const values = await withSecretLeaves(old, parsed, title, (leaf, path) =>
    leaf === null || leaf === ""
      ? null
      : { file, line, source: { ...source, path: jsonPointer(path) }, isText: typeof leaf === "string" },
  );
  return { file, line, pointer: "/data", values };
}
