import * as z from "zod/mini";
import { parseSemver } from "../../semver.ts";
import { actionDeclaration } from "./action.ts";
import { healthChecks } from "./health-check.ts";
import {
  count,
  dnsLabel,
  duration,
  durationMs,
  imageDigest,
  labelSelector,
  percent,
  positiveInteger,
  sha256,
  textPattern,
  timestamp,
  variableName,
  version,
  versionOrder,
} from "./schema-types.ts";
import { uniqueBy } from "./unique.ts";
import { variableDeclaration } from "./variable.ts";

/**
 * `skerry-bundle@v1`: an immutable, signed version of a bundle. Its digest is the SHA-256 of its
 * exact bytes.
 */

export const BUNDLE_NAMESPACE = "skerry-bundle@v1";
export const BUNDLE_MAX_BYTES = 8 * 1024 * 1024;
export const FILE_MAX_BYTES = 1536 * 1024;

/** Selects objects. A field that is left out matches every object. */
const objectSelector = z.strictObject({
  apiVersion: z.optional(z.string()),
  kind: z.optional(z.string()),
  namespace: z.optional(z.string()),
  name: z.optional(z.string()),
});

/**
 * A JSON pointer into a rendered object. It must not cover the label that marks the object as
 * Skerry's.
 */
const jsonPointer = z.string().check(
  z.refine((text) => /^(?:\/(?:[^~/]|~[01])*)+$/.test(text), "must be a JSON pointer, such as /spec/replicas"),
  z.refine(
    (text) => !/^\/metadata(?:\/labels(?:\/skerry\.dev~1bundle)?)?$/.test(text),
    "covers the label skerry.dev/bundle, which marks our objects: name the fields next to it",
  ),
);

/** A relative path with forward slashes. It may not contain `.`, `..` or hidden files. */
const filePath = textPattern(
  "must be a file path such as shop/till.json: letters, digits, `_`, `-`, `.` and `/`, and no part begins with `.`",
  /^[A-Za-z0-9_][A-Za-z0-9_.-]*(?:\/[A-Za-z0-9_][A-Za-z0-9_.-]*)*$/,
).check(z.maxLength(240));

const comparableVersion = version.check(
  z.refine((text) => parseSemver(text) !== null, "must be a semantic version, such as 2.1.0 (https://semver.org)"),
);

const manifestShape = z.strictObject({
  fleet: dnsLabel,
  name: dnsLabel,
  version,
  epoch: positiveInteger,
  seq: positiveInteger,
  /** The oldest version that a site may roll back to from this one. */
  floor: versionOrder,
  /** The oldest version that a site may upgrade from. */
  from: z.optional(versionOrder),
  /** The digest of the previous version, or null for the first version. */
  prev: z.nullable(sha256),
  createdAt: timestamp,
  scope: z.array(z.strictObject({ sites: labelSelector, after: z.optional(duration) })).check(z.minLength(1)),
  requires: z.optional(
    z
      .array(z.strictObject({ bundle: dnsLabel, atLeast: comparableVersion }))
      .check(uniqueBy<{ bundle: string }>("requirement for", (entry) => entry.bundle)),
  ),
  /** This version removes the bundle, and has no files. */
  remove: z.optional(z.boolean()),
  variables: z.optional(z.record(variableName, variableDeclaration)),
  /** Variables whose values are encrypted in the site record. They may be used only in Secrets. */
  secretVariables: z.optional(z.array(variableName).check(uniqueBy<string>("secret variable", (entry) => entry))),
  overlays: z.optional(
    z.array(z.strictObject({ sites: labelSelector, patch: filePath, type: z.enum(["strategic", "json"]) })),
  ),
  /** Files that hold a Secret encrypted with SOPS. */
  secrets: z.optional(z.array(filePath).check(uniqueBy<string>("secret", (entry) => entry))),
  /**
   * An object is applied in the first phase that selects it, or after all phases if none does. A
   * phase starts when the previous phase is healthy.
   */
  phases: z.optional(
    z
      .array(z.strictObject({ name: dnsLabel, objects: z.optional(objectSelector), noReturn: z.optional(z.boolean()) }))
      .check(uniqueBy<{ name: string }>("phase", (entry) => entry.name)),
  ),
  health: z.strictObject({
    /** All objects must stay healthy for this long before the version is committed. */
    holdFor: duration,
    /** A version that is not healthy this long after its start has failed. */
    deadline: duration,
    rules: z.optional(z.array(z.strictObject({ apiVersion: z.string(), kind: z.string(), cel: z.string() }))),
    checks: z.optional(healthChecks),
  }),
  drift: z.strictObject({
    mode: z.enum(["correct", "report", "ignore"]),
    /** Fields that others may change. With `only`, an image may merely lack the bundle's digest. */
    ignore: z.optional(
      z.array(
        z.strictObject({ ...objectSelector.shape, paths: z.array(jsonPointer), only: z.optional(z.literal("digest")) }),
      ),
    ),
  }),
  recreate: z.optional(z.array(objectSelector)),
  /**
   * `share` limits how many of the objects may be deleted at once. `allow` selects the objects that
   * may be deleted even though data is lost.
   */
  prune: z.strictObject({ share: percent, allow: z.optional(z.array(objectSelector)) }),
  /** The sites that may send the logs of this version's workloads to the hub. */
  logs: z.optional(z.strictObject({ sites: labelSelector })),
  /** Allows the hub to restart workloads and to suspend the bundle at the selected sites. */
  repair: z.optional(
    z.strictObject({ sites: labelSelector, restart: z.optional(z.boolean()), suspendAtMost: z.optional(duration) }),
  ),
  actions: z.optional(z.record(dnsLabel, z.lazy(actionDeclaration))),
  hold: z.optional(z.strictObject({ atMost: duration })),
  checks: z.optional(z.array(z.strictObject({ cel: z.string(), message: z.string() }))),
  images: z.array(
    z.strictObject({
      ref: z.string(),
      digest: imageDigest,
      size: z.optional(count),
    }),
  ),
  source: z.strictObject({
    repo: z.string(),
    commit: textPattern("must be a Git commit id", /^[0-9a-f]{40}(?:[0-9a-f]{24})?$/),
    path: z.string(),
    /** The versions of tools and the commits that the build used, and the sizes of the images. */
    inputs: z.record(z.string(), z.string()),
  }),
  minAgent: z.optional(comparableVersion),
  files: z
    .array(z.strictObject({ path: filePath, sha256, size: count.check(z.lte(FILE_MAX_BYTES)) }))
    .check(uniqueBy<{ path: string }>("file", (entry) => entry.path)),
});

export const bundleManifest = manifestShape.check(
  z.check(({ value, issues }) => {
    const refuse = (path: (string | number)[], message: string) =>
      issues.push({ code: "custom", input: value, path, message });
    if (value.remove === true && value.files.length > 0)
      refuse(["files"], "a version that removes its bundle cannot have files");
    if (value.remove !== true && value.files.length === 0) refuse(["files"], "must have at least one file");
    if (value.requires?.some((entry) => entry.bundle === value.name))
      refuse(["requires"], "a bundle cannot require itself");
    for (const [index, name] of (value.secretVariables ?? []).entries()) {
      if (value.variables?.[name] !== undefined) refuse(["secretVariables", index], `${name} is also under variables`);
    }
    const filePaths = new Set(value.files.map((file) => file.path));
    for (const [index, { patch }] of (value.overlays ?? []).entries()) {
      if (!filePaths.has(patch)) refuse(["overlays", index, "patch"], `${patch} is not among the files`);
    }
    const patchPaths = new Set(value.overlays?.map(({ patch }) => patch));
    for (const [index, secret] of (value.secrets ?? []).entries()) {
      if (!filePaths.has(secret) || patchPaths.has(secret))
        refuse(["secrets", index], `${secret} is not among the files with objects`);
    }
    for (const [name, { job }] of Object.entries(value.actions ?? {})) {
      if (!filePaths.has(job) || patchPaths.has(job))
        refuse(["actions", name, "job"], `${job} is not among the files with objects`);
    }
  }),
);

export type BundleManifest = z.infer<typeof bundleManifest>;
export type BundleFile = BundleManifest["files"][number];

/** The default covers one working day and the night after it. */
const DEFAULT_MAX_HOLD = "24h";

/** How long a site may hold this version back, in ms. */
export function maxHoldMs({ hold }: Pick<BundleManifest, "hold">): number {
  return durationMs(hold?.atMost ?? DEFAULT_MAX_HOLD);
}
