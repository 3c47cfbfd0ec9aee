import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { AppError } from "../../../shared/errors.ts";
import { markValues } from "../../../shared/kubernetes/keep-marks.ts";
import { objectAt, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { matchesObject } from "../../../shared/kubernetes/object-selector.ts";
import { mayRecreate } from "../../../shared/render/recreate.ts";
import { locationIn, type ObjectFile } from "../content/manifests.ts";
import { type Harm, subjectOf } from "../harms.ts";

type Setting = "phases" | "recreate" | "drift";
type Settings = Partial<Pick<BundleManifest, Setting>>;

const HOOKS = ["helm.sh/hook", "argocd.argoproj.io/hook"];
/** Helm and Argo CD never apply these hooks during a successful installation or upgrade. */
const NOT_AT_INSTALL = /^(?:(?:pre|post)-?(?:delete|rollback)|syncfail|skip)$/;

/**
 * These annotations have no effect at a site. Each has the values that matter, and the setting of
 * bundle.yaml that does its work.
 */
const IGNORED: readonly (readonly [name: string, values: RegExp, setting: Setting])[] = [
  ...HOOKS.map((name) => [name, /./, "phases"] as const),
  ["argocd.argoproj.io/sync-wave", /^-?[1-9]/, "phases"],
  ["argocd.argoproj.io/sync-options", /^force=true$/, "recreate"],
  ["kustomize.toolkit.fluxcd.io/force", /^enabled$/, "recreate"],
  ["kustomize.toolkit.fluxcd.io/ssa", /^merge$/, "drift"],
];

const ADVICE: Readonly<Record<Setting, string>> = {
  phases: "order the objects with `phases`",
  recreate: "list the object under `recreate`",
  drift: "list fields that others set under `drift.ignore`",
};

function hasSetting(
  { object, hook }: ObjectFile,
  setting: Setting,
  { phases = [], recreate, drift }: Settings,
): boolean {
  const ref = refOf(object);
  if (setting === "recreate") return mayRecreate(recreate, ref);
  if (setting === "drift") return (drift?.ignore ?? []).some((rule) => matchesObject(rule, ref));
  return hook !== undefined || phases.some(({ objects }) => objects !== undefined && matchesObject(objects, ref));
}

/** With these annotations, Flux leaves an object as it is in the cluster. */
const HANDS_OFF: readonly (readonly [name: string, values: RegExp])[] = [
  ["kustomize.toolkit.fluxcd.io/ssa", /^(?:ifnotpresent|ignore)$/],
  ["kustomize.toolkit.fluxcd.io/reconcile", /^disabled$/],
];

/** Finds the objects that Flux would leave alone, and that a site would overwrite. */
export function overwrittenObjects(files: readonly ObjectFile[]): Harm[] {
  return files.flatMap((file) =>
    HANDS_OFF.filter(([name, values]) => valuesOf(file, name)?.some((value) => values.test(value))).map(
      ([name]): Harm => ({
        kind: "overwritten-object",
        subject: subjectOf(file.object),
        details: markOf(file, name).toLowerCase(),
        message: `\`${markOf(file, name)}\` has no effect, so sites would overwrite what the object has in their cluster`,
        fix: "remove the object from the bundle, or remove the annotation and list the fields that others set under `drift.ignore`",
        where: locationIn(file, ""),
      }),
    ),
  );
}

/**
 * Finds annotations that make Helm, Flux or Argo CD treat an object differently than a site does.
 */
export function checkMarksOfOtherTools(
  files: readonly ObjectFile[],
  settings: Settings = {},
): { faults: AppError[]; warnings: string[] } {
  const refused = files.flatMap((file) => {
    const name = unsupportedHook(file);
    return name === undefined ? [] : [{ file, name }];
  });
  const faults = refused.map(({ file, name }) => {
    const message = `the hook \`${markOf(file, name)}\` is not supported: sites would apply this object at once`;
    return new AppError("unsupported", message, { where: locationIn(file, ""), fix: "remove it from the bundle" });
  });
  return {
    faults,
    warnings: ignoredMarks(files, settings).map(({ where, message, fix }) => `${where}: ${message}: ${fix}`),
  };
}

/** Names each annotation that has no effect once, with the first object that lacks its setting. */
export function ignoredMarks(
  files: readonly ObjectFile[],
  settings: Settings = {},
): { where: string; message: string; fix: string }[] {
  const supported = files.filter((file) => unsupportedHook(file) === undefined);
  return IGNORED.flatMap(([name, values, setting]) => {
    const marked = supported.filter((file) => valuesOf(file, name)?.some((value) => values.test(value)));
    const [first, ...more] = marked.filter((file) => !hasSetting(file, setting, settings));
    const fix = ADVICE[setting];
    if (first === undefined) return [];
    const also = more.length === 0 ? "" : ` (also in ${more.length} more)`;
    return [{ where: locationIn(first, ""), message: `\`${markOf(first, name)}\` has no effect${also}`, fix }];
  });
}

function unsupportedHook(file: ObjectFile): string | undefined {
  return HOOKS.find((hook) => valuesOf(file, hook)?.every((value) => NOT_AT_INSTALL.test(value)));
}

function valuesOf({ object }: ObjectFile, name: string): string[] | undefined {
  const text = objectAt(object.metadata, "annotations")[name];
  return typeof text === "string" ? markValues(text) : undefined;
}

function markOf({ object }: ObjectFile, name: string): string {
  return `${name}: ${String(objectAt(object.metadata, "annotations")[name])}`;
}
