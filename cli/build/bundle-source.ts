import validRange from "semver/ranges/valid.js";
import { parseDocument } from "yaml";
import * as z from "zod/mini";
import { type ActionDeclaration, actionDeclaration } from "../../shared/contract/documents/action.ts";
import { type BundleManifest, bundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import {
  dnsLabel,
  duration,
  durationMs,
  type LabelSelector,
  labelSelector,
  percent,
  positiveInteger,
  textPattern,
  version,
} from "../../shared/contract/documents/schema-types.ts";
import { jsonPointer } from "../../shared/contract/documents/validate.ts";
import { AppError } from "../../shared/errors.ts";
import { valueAt } from "../../shared/kubernetes/json-differences.ts";
import { isJsonObject, type Json } from "../../shared/kubernetes/kube-object.ts";
import { readYamlWithLines } from "../../shared/yaml/read-yaml.ts";
import {
  chartKeys,
  chartsOf,
  type HelmContent,
  pathInBundle,
  releaseName,
  valuesPath,
} from "./content/chart-source.ts";
import { copiedFolder, type GitFolder, type GitSource, gitFolder, gitSource } from "./content/git-source.ts";
import { type Acceptance, HARM_NAME } from "./harms.ts";
import { type CosignRule, cosignRule } from "./images/cosign-rules.ts";

const { scope, logs, repair, requires, variables, phases, recreate, hold, checks, minAgent, health, drift, prune } =
  bundleManifest.shape;

/** Matches an API such as `monitoring.coreos.com/v1`, optionally followed by one of its kinds. */
const apiVersion = textPattern("must be an API as in monitoring.coreos.com/v1", /^[a-z0-9.-]+(?:\/[A-Za-z0-9]+){0,2}$/);
const kubeVersion = textPattern('must be a version of Kubernetes as in "1.31"', /^v?1\.\d+(?:\.\d+)?$/);

const platform = textPattern("must be a platform as in linux/amd64 or linux/arm/v7", /^[a-z]+\/[a-z0-9]+(?:\/v\d+)?$/);

const contentFolder = z.union([z.string(), gitFolder], "must be a folder, or { git, tag, path }");

const imageRule = z.strictObject({
  name: textPattern("must be an image without a tag, as in ghcr.io/shops/till", /^(?:[^\s@/]+\/)*[^\s@/:]+$/),
  tag: z.optional(textPattern("must be a tag such as 1.4.2", /^\w[\w.-]{0,127}(?:@sha256:[0-9a-f]{64})?$/)),
  semver: z.optional(z.string().check(z.refine((text) => validRange(text) !== null, "must be a range such as 1.x"))),
  pattern: z.optional(z.string().check(z.refine(isRegExp, "must be a regular expression"))),
});

const signedAction = actionDeclaration().shape;
/** By default, an action may run as often as a workload may be restarted. */
const action = z.strictObject({
  ...signedAction,
  timeout: z._default(signedAction.timeout, "5m"),
  minInterval: z._default(signedAction.minInterval, "2m"),
  maxPerDay: z._default(signedAction.maxPerDay, 6),
});

export type ImageRule = z.infer<typeof imageRule>;

export function isRegExp(text: string): boolean {
  try {
    return new RegExp(text) instanceof RegExp;
  } catch {
    return false;
  }
}

/**
 * This is the schema of `bundles/<name>/bundle.yaml`. YAML keys that also appear in the manifest
 * have the same schema there.
 */
export const bundleSource = z.strictObject({
  kind: z.literal("BundleSource/v1"),
  name: dnsLabel,
  version,
  /** A hotfix names the version whose sources it changes, and has only what differs from them. */
  base: z.optional(version),
  /** The content must be left out if `remove` is true. */
  content: z.optional(
    z.strictObject({
      manifests: z.optional(contentFolder),
      kustomize: z.optional(contentFolder),
      ...z.partial(chartKeys).shape,
      charts: z.optional(z.array(chartKeys).check(z.minLength(1))),
      /**
       * These two set the chart's `.Capabilities`: the custom APIs and the sites' oldest
       * Kubernetes.
       */
      apiVersions: z.optional(z.array(apiVersion)),
      kubeVersion: z.optional(kubeVersion),
    }),
  ),
  scope,
  images: z.optional(z.array(imageRule)),
  cosign: z.optional(z.array(cosignRule)),
  /**
   * Publishes a version's images with the version. `hub` says whether they go to the hub when the
   * version is published to origin.
   */
  imageMirror: z.optional(
    z.strictObject({ platforms: z.array(platform).check(z.minLength(1)), hub: z.optional(z.boolean()) }),
  ),
  /** Names the rollout files that `skerry release` changes. */
  rollouts: z.optional(z.array(dnsLabel)),
  variables,
  secretVariables: bundleManifest.shape.secretVariables,
  overlays: z.optional(
    z.array(
      z.strictObject({
        sites: labelSelector,
        patch: z.optional(z.string()),
        values: z.optional(z.string()),
        releaseName: z.optional(releaseName),
      }),
    ),
  ),
  /** Lists the paths of files that SOPS encrypted. `*` matches any part of a name. */
  secrets: z.optional(
    z.array(
      textPattern(
        "must be a path inside the folder of bundle.yaml, as in secrets/*.yaml",
        /^[A-Za-z0-9_*][A-Za-z0-9_.*/-]*$/,
      ),
    ),
  ),
  movesTo: z.optional(dnsLabel),
  restartOnChange: z.optional(z.boolean()),
  rerunOnSecretChange: z.optional(z.record(z.string(), z.boolean())),
  phases,
  health: z.optional(
    z.strictObject({
      holdFor: z.optional(duration),
      deadline: z.optional(duration),
      rules: health.shape.rules,
      checks: health.shape.checks,
      hubCheck: z.optional(z.boolean()),
    }),
  ),
  drift: z.optional(z.strictObject({ mode: z.optional(drift.shape.mode), ignore: drift.shape.ignore })),
  requires,
  recreate,
  prune: z.optional(z.strictObject({ share: z.optional(percent), allow: prune.shape.allow })),
  hold,
  logs,
  repair,
  actions: z.optional(z.record(dnsLabel, action)),
  /** The floor is `previous`, `this`, a version, or an age such as `30d`. */
  floor: z.optional(version),
  from: z.optional(version),
  epoch: z.optional(positiveInteger),
  remove: z.optional(z.boolean()),
  minAgent,
  /** Each entry is `namespace/name`, or a name in any namespace. */
  plainSecrets: z.optional(
    z.array(textPattern("must be the name of a Secret as in shop/db or db", /^(?:[a-z0-9-]+\/)?[a-z0-9.-]+$/)),
  ),
  /** Names the custom kinds without namespaces whose CRDs are not in the bundle. */
  clusterScoped: z.optional(
    z.array(
      textPattern(
        "must be a kind with its group, as in ClusterIssuer.cert-manager.io",
        /^[A-Z]\w*(?:\.[a-z0-9-]+){2,}$/,
      ),
    ),
  ),
  checks,
  /** Names the harms for which Skerry does not refuse a version. */
  accept: z.optional(z.array(textPattern("must be the name in a refusal, as in reverted:1.4.3", HARM_NAME))),
});

/** A hotfix has the keys of its base, so it needs none of them itself. */
const hotfixSource = z.required(z.partial(bundleSource, { version: true, scope: true }), { base: true });

type BundleYaml = z.infer<typeof bundleSource>;

/** Folders are relative to bundle.yaml. `nothing` stands for a version that removes the bundle. */
export type ContentSource =
  FolderContent | { by: "helm"; charts: readonly HelmContent[]; others: FolderContent | undefined } | { by: "nothing" };

export interface FolderContent {
  by: "manifests" | "kustomize";
  folder: string;
  /** This is set if the folder is a copy from another Git repository. */
  git?: GitSource;
  /** Objects without a namespace get this one. */
  namespace?: string;
}

interface OverlayFile {
  sites: LabelSelector;
  file: string;
  /** Says where bundle.yaml names the file. */
  where: string;
  /** Names the chart that a values file belongs to. */
  releaseName?: string;
}

export interface BundleSource {
  name: string;
  version: string;
  /** This is set for a hotfix. Only the folder that `withBase` returns has all its settings. */
  base?: string | undefined;
  content: ContentSource;
  images: readonly ImageRule[];
  cosign: readonly CosignRule[];
  imageMirror: BundleYaml["imageMirror"];
  rollouts: readonly string[] | undefined;
  /** Lists the patch files relative to bundle.yaml, in the order in which they are applied. */
  overlays: readonly OverlayFile[];
  /** The paths are relative to bundle.yaml, and `*` matches any part of a name. */
  secrets: readonly string[];
  plainSecrets: readonly string[];
  /** Names the hooks of manifests to leave out. A chart has its own list, or the same. */
  skipHooks: readonly string[];
  acceptance: Acceptance;
  /** `file` is relative to bundle.yaml, and `signed.job` is its path in the version. */
  actions: readonly { name: string; file: string; signed: ActionDeclaration }[];
  clusterScoped: readonly string[];
  /** Names the bundle that receives all objects. */
  movesTo: string | undefined;
  restartOnChange: boolean;
  /** If this is true, the build adds the `hub` check to a version that can cut the link. */
  hubCheck: boolean;
  /** The keys are the names of Jobs. */
  rerunOnSecretChange: Readonly<Record<string, boolean>>;
  floor: string;
  from: string | undefined;
  /** Is true for `from: any`, with which a site may skip the migrations of earlier versions. */
  mayBeSkipped: boolean;
  /** The default is the epoch of the delegation. */
  epoch: number | undefined;
  /** These settings go into the manifest unchanged. */
  policy: Policy;
  /** Has the JSON pointer of each setting that the file leaves to its default. */
  defaults: readonly string[];
  /** Returns the location of a JSON pointer as `file:line /pointer`. */
  where(pointer: string): string;
}

type Policy = Pick<
  BundleManifest,
  | "scope"
  | "health"
  | "drift"
  | "prune"
  | "requires"
  | "variables"
  | "secretVariables"
  | "checks"
  | "minAgent"
  | "remove"
  | "recreate"
  | "hold"
  | "logs"
  | "repair"
  | "actions"
  | "phases"
>;

/** A release reads the same file in many steps, and it may list an overlay for each site. */
const sources = new Map<string, BundleSource>();

export function readBundleSource(text: string, file: string): BundleSource {
  return sources.getOrInsertComputed(`${file}\n${text}`, () => parseBundleSource(text, file));
}

/** Few files have the word, and the others need not be parsed twice. */
export function namesBase(text: string): boolean {
  return /\bbase\b/.test(text) && parseDocument(text, { schema: "failsafe" }).has("base");
}

function readHotfixYaml(text: string, file: string) {
  const read = readYamlWithLines(text, file, hotfixSource);
  const { base = "", version: named = firstHotfixOf(base, read.where), scope: sites = [], floor = base } = read.value;
  return { ...read, value: { ...read.value, version: named, scope: sites, floor } };
}

/** The number is above the base, and below each version that can follow the base. */
function firstHotfixOf(base: string, where: BundleSource["where"]): string {
  const [, release, patch, preRelease] = /^(v?\d+\.\d+\.)(\d+)(-[^+]+)?(?:\+|$)/.exec(base) ?? [];
  if (patch === undefined) {
    throw new AppError("schema", "must be a version such as 1.4.2, so that the hotfix has a place after it", {
      where: where("/base"),
      fix: "for other names, copy the bundle's folder instead",
    });
  }
  return preRelease === undefined
    ? `${release}${Number(patch) + 1}-hotfix.1`
    : `${release}${patch}${preRelease}.hotfix.1`;
}

function parseBundleSource(text: string, file: string): BundleSource {
  const { value, written, where } = namesBase(text)
    ? readHotfixYaml(text, file)
    : readYamlWithLines(text, file, bundleSource);
  const { requires, variables, checks, minAgent, remove, hold, recreate, phases, drift, logs, repair } = value;
  const actions = Object.entries(value.actions ?? {}).map(([name, declared]) => ({
    name,
    file: pathInBundle(declared.job, where(`/actions/${name}/job`)),
    signed: { ...declared, job: `actions/${name}.json` },
  }));
  const deadline = value.health?.deadline ?? "10m";
  const policy = {
    scope: value.scope,
    health: {
      holdFor: value.health?.holdFor ?? defaultHoldFor(deadline),
      deadline,
      ...(value.health?.rules !== undefined && { rules: value.health.rules }),
      ...(value.health?.checks?.[0] !== undefined && { checks: value.health.checks }),
    },
    drift: { mode: drift?.mode ?? "correct", ...(drift?.ignore !== undefined && { ignore: drift.ignore }) },
    prune: {
      share: value.prune?.share ?? "50%",
      ...(value.prune?.allow !== undefined && { allow: value.prune.allow }),
    },
    ...(value.secretVariables?.[0] !== undefined && { secretVariables: value.secretVariables }),
    ...(actions.length > 0 && { actions: Object.fromEntries(actions.map(({ name, signed }) => [name, signed])) }),
    ...Object.fromEntries(
      Object.entries({ requires, variables, checks, minAgent, remove, hold, recreate, phases, logs, repair }).filter(
        ([, part]) => part !== undefined,
      ),
    ),
  };
  const restartOnChange = value.restartOnChange ?? true;
  const floor = value.floor ?? "30d";
  return {
    name: value.name,
    version: value.version,
    base: value.base,
    content: value.base !== undefined && value.content === undefined ? { by: "nothing" } : contentSource(value, where),
    images: value.images ?? [],
    cosign: value.cosign ?? [],
    imageMirror: value.imageMirror,
    rollouts: value.rollouts,
    overlays: overlayFiles(value, "patch", where),
    secrets: value.secrets ?? [],
    plainSecrets: value.plainSecrets ?? [],
    skipHooks: value.content?.skipHooks ?? [],
    acceptance: { file, names: value.accept ?? [] },
    actions,
    clusterScoped: value.clusterScoped ?? [],
    movesTo: value.movesTo,
    rerunOnSecretChange: value.rerunOnSecretChange ?? {},
    restartOnChange,
    hubCheck: value.health?.hubCheck ?? true,
    floor,
    from: value.from === "any" ? undefined : value.from,
    mayBeSkipped: value.from === "any",
    epoch: value.epoch,
    policy,
    defaults: unwrittenValues({ ...policy, floor, restartOnChange }, written as Json),
    where,
  };
}

/** A version must also have time to start, or a short deadline would fail each update. */
function defaultHoldFor(deadline: string): string {
  return `${Math.min(30, Math.floor(durationMs(deadline) / 3000))}s`;
}

function unwrittenValues(value: unknown, written: Json, path: readonly string[] = []): string[] {
  if (!isJsonObject(value)) return valueAt(written, path) === undefined ? [jsonPointer(path)] : [];
  return Object.entries(value).flatMap(([key, inner]) => unwrittenValues(inner, written, [...path, key]));
}

function overlayFiles(
  { overlays = [] }: BundleYaml,
  key: "patch" | "values",
  where: BundleSource["where"],
): OverlayFile[] {
  return overlays.flatMap((overlay, index) => {
    if (overlay.patch === undefined && overlay.values === undefined) {
      throw new AppError("schema", "needs `patch` or `values`", { where: where(`/overlays/${index}`) });
    }
    const { sites, releaseName, [key]: file } = overlay;
    if (releaseName !== undefined && overlay.values === undefined) {
      throw new AppError("schema", "is allowed with `values` only", { where: where(`/overlays/${index}/releaseName`) });
    }
    const at = where(`/overlays/${index}/${key}`);
    if (file === undefined) return [];
    return [
      {
        sites,
        file: (key === "values" ? valuesPath : pathInBundle)(file, at),
        where: at,
        ...(releaseName !== undefined && { releaseName }),
      },
    ];
  });
}

function contentSource(yaml: BundleYaml, where: BundleSource["where"]): ContentSource {
  const { content = {}, remove = false } = yaml;
  const { manifests, kustomize, skipHooks, ...helmKeys } = content;
  const hasChart = content.helm !== undefined || content.charts !== undefined;
  const refuse = (message: string, pointer: string) => new AppError("schema", message, { where: where(pointer) });
  const groupValues = overlayFiles(yaml, "values", where);
  if (!hasChart && groupValues[0] !== undefined) {
    throw new AppError("schema", "is allowed with helm only", { where: groupValues[0].where });
  }
  if (remove) {
    if (Object.keys(content).length === 0) return { by: "nothing" };
    throw refuse("must be left out: a version with `remove: true` has no content", "/content");
  }
  const by = manifests === undefined ? "kustomize" : "manifests";
  const folder = manifests ?? kustomize;
  if (manifests !== undefined && kustomize !== undefined) {
    throw refuse("must have manifests or kustomize, not both: list the manifests in the kustomization", "/content");
  }
  const others = folder === undefined ? undefined : folderContent(by, folder, where);
  // Next to a list of charts, `skipHooks` can only be meant for the manifests.
  const isForManifests = content.charts !== undefined && others !== undefined;
  const keys = isForManifests || skipHooks === undefined ? helmKeys : { ...helmKeys, skipHooks };
  if (hasChart) return { by: "helm", charts: chartsOf(keys, yaml.name, groupValues, where), others };
  if (others === undefined) throw refuse("must be one of manifests, kustomize and helm, with its folder", "/content");
  const misplaced = Object.keys(helmKeys).find((key) => key !== "namespace");
  if (misplaced !== undefined) throw refuse("is allowed with helm only", `/content/${misplaced}`);
  return content.namespace === undefined ? others : { ...others, namespace: content.namespace };
}

function folderContent(
  by: FolderContent["by"],
  folder: string | GitFolder,
  where: BundleSource["where"],
): FolderContent {
  const pointer = `/content/${by}`;
  if (typeof folder === "string" && /^(?:\.\/)?\.\.\//.test(folder)) {
    const resources = by === "kustomize" ? folder : `${folder.replace(/\/$/, "")}/FILE.yaml`;
    throw new AppError("schema", "must be a path inside the folder of bundle.yaml", {
      where: where(pointer),
      fix: `write \`kustomize: .\` instead, and add a kustomization.yaml next to bundle.yaml with \`resources: [${resources}]\``,
    });
  }
  if (typeof folder === "string") return { by, folder: pathInBundle(folder, where(pointer)) };
  const git = gitSource(folder, { by, name: by, pointer });
  return { by, folder: copiedFolder(git), git };
}

export function gitSourcesOf({ content }: BundleSource): GitSource[] {
  if (content.by === "nothing") return [];
  return (content.by === "helm" ? [...content.charts, content.others] : [content]).flatMap((part) => part?.git ?? []);
}
