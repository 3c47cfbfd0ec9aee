import type { BundleManifest } from "../contract/documents/bundle-manifest.ts";
import { equalJson, stringifySorted } from "../contract/documents/canonical-json.ts";
import { matchesLabels } from "../contract/documents/label-selector.ts";
import type { Delegation } from "../contract/documents/root.ts";
import type { VariableValues } from "../contract/documents/schema-types.ts";
import type { SiteRecord } from "../contract/documents/site-record.ts";
import { sha256Hex } from "../crypto/sha256.ts";
import { AppError } from "../errors.ts";
import {
  formatRef,
  groupKindOf,
  type Json,
  type KubeObject,
  type ObjectRef,
  objectAt,
  refOf,
} from "../kubernetes/kube-object.ts";
import type { VerifiedBundle } from "../verify/bundle.ts";
import { actionOfFile, actionRefusals } from "./action-jobs.ts";
import { withoutCaPlaceholders } from "./ca-placeholders.ts";
import { type RestartRole, withRestartRoles } from "./config-readers.ts";
import { mayDelete, VOLUME_CLAIM, withClaimsRetained } from "./data-protection.ts";
import { delegationRefusals } from "./delegation-check.ts";
import { DecryptedObject, type DecryptedSecrets, insertDecrypted, redactSecret } from "./encrypted-secret.ts";
import { metadataRefusals } from "./forbidden-metadata.ts";
import { compileHealthRules, type HealthRules } from "./health-rules.ts";
import { type IgnoredFields, ignoredFieldsOf, NOTHING_IGNORED } from "./ignored-fields.ts";
import { imageRefusals } from "./images.ts";
import { withSecretValues } from "./job-reruns.ts";
import { applyOverlays, type BundleFiles } from "./overlays.ts";
import { type CompiledChecks, compileChecks, policyRefusals } from "./policy-checks.ts";
import { mayRecreate } from "./recreate.ts";
import { mergeStringData } from "./secret-data.ts";
import {
  keysWithVariables,
  misplacedVariables,
  requireValues,
  standIns,
  withData,
  withPlaceholders,
} from "./secret-variables.ts";
import { substitute } from "./substitute.ts";
import { hideSiteValues, resolveVariables, type Value } from "./variable-values.ts";

declare const rendered: unique symbol;

/** The label of every object that a bundle created. Its value is the name of the bundle. */
export const BUNDLE_LABEL = "skerry.dev/bundle";

/** The site record, and the hub's values for this bundle. */
export interface RenderInputs {
  record: Pick<SiteRecord, "id" | "labels" | "values">;
  hubValues: VariableValues;
  /** Without the decrypted secrets, encrypted values are rendered as `sealed:<hash>`. */
  secrets?: DecryptedSecrets;
}

/**
 * The objects of a bundle for one site, checked against the delegation. Only `render` creates one.
 */
export interface RenderedBundle {
  readonly bundle: string;
  readonly digest: string;
  readonly objects: readonly RenderedObject[];
  /** The Job templates of the actions. They are not among `objects`, so no plan applies them. */
  readonly actionJobs: readonly RenderedFile[];
  readonly health: HealthRules;
  /** What the agent does about drift. */
  readonly drift: BundleManifest["drift"]["mode"];
  /**
   * The fields of each object whose changes are not drift. Objects without such fields are left
   * out.
   */
  readonly overlooked: ReadonlyMap<string, IgnoredFields>;
  readonly [rendered]: true;
}

export interface RenderedObject {
  readonly ref: ObjectRef;
  /** The object with `sealed:<hash of the ciphertext>` in place of encrypted values. */
  readonly object: KubeObject;
  /** For an encrypted Secret, the decrypted object that is applied. */
  readonly opened?: DecryptedObject;
  /**
   * The object with `${NAME}` in place of values from the site record, so that it is the same at
   * all sites. It is absent if the object uses no such values.
   */
  readonly shown?: KubeObject;
  /** Whether the object may be deleted and created again to change an immutable field. */
  readonly recreate: boolean;
  /** Set for a volume claim that no `recreate` rule selects. */
  readonly keepsFixedFields?: true;
  /**
   * Set for a workload that restarts when its configuration changes, and for that configuration.
   */
  readonly restart?: RestartRole;
  /** For a Job that runs again when secret values change, a hash of the values that it reads. */
  readonly secretValues?: string;
  /**
   * The SHA-256 of the canonical object, its ignored fields, and the configuration or secret values
   * that make it restart or run again.
   */
  readonly hash: string;
}

/**
 * Applies the overlays that select the site, inserts the values, and checks the result. The same
 * bundle and inputs give the same bytes everywhere. Throws `variable`, `patch`, `privilege`,
 * `image`, `policy` or `schema`.
 *
 * Secrets stay redacted until all checks are done, so that no error can quote a plaintext. The
 * guards in `encodings.ts` are the only checks that see a plaintext.
 */
export function render(bundle: VerifiedBundle, inputs: RenderInputs): RenderedBundle {
  const { manifest, delegation } = bundle;
  const { secretVariables = [] } = manifest;
  const values = new Map([
    ...resolveVariables(manifest.name, manifest.variables, inputs.record, inputs.hubValues),
    ...standIns(manifest.name, secretVariables, inputs.record),
  ]);
  const overlays = manifest.overlays ?? [];
  const selected = overlays.filter(({ sites }) => matchesLabels(sites, inputs.record.labels));
  const listedDigests = new Set(manifest.images.map((image) => image.digest));
  const redacted = new Map(
    bundle.files
      .filter(({ path }) => manifest.secrets?.includes(path) === true)
      .map(({ path, object }) => [path, redactSecret(object, path)]),
  );
  const readable = bundle.files.map(({ path, object }) => ({ path, object: redacted.get(path) ?? object }));
  const files = applyOverlays(readable, overlays, selected);
  const rules = {
    bundle: manifest.name,
    delegation,
    checks: compileChecks(manifest.checks),
    listed: listedDigests,
    secretVariables,
    actions: manifest.actions,
  };
  const ignoredByObject = new Map<string, IgnoredFields>();
  const secretKeysByObject = new Map<string, readonly string[]>();
  const hiddenValues = hideSiteValues(manifest, inputs.record, values);
  const { allow = [] } = manifest.prune;
  const { actionJobs = [], applied = [] } = Object.groupBy(
    renderObjects(files, values, rules, throwRefusal),
    ({ path }) => (actionOfFile(manifest.actions, path) === undefined ? "applied" : "actionJobs"),
  );
  const objects = applied.map(({ path, file, object: checked }) => {
    const secretKeys = keysWithVariables(file, secretVariables);
    if (secretKeys.length > 0) requireValues(file, manifest.name, secretVariables, inputs.record);
    const object = secretKeys.length > 0 ? withPlaceholders(checked, secretKeys) : withClaimsRetained(checked, allow);
    const ref = refOf(object);
    if (secretKeys.length > 0) secretKeysByObject.set(formatRef(ref), secretKeys);
    const ignored = ignoredFieldsOf(object, ref, manifest.drift.ignore);
    if (ignored !== NOTHING_IGNORED) ignoredByObject.set(formatRef(ref), ignored);
    const { secrets } = inputs;
    const secret = redacted.get(path);
    let opened = secret && secrets && insertDecrypted(object, secret, secrets, path);
    if (secrets !== undefined && secretKeys.length > 0) {
      const plain = renderObject(file, withPlaintexts(values, secrets), manifest.name, path);
      const valueOf = (key: string): Json => objectAt(plain, "data")[key] ?? "";
      opened = new DecryptedObject(withData(opened?.reveal() ?? object, secretKeys, valueOf));
    }
    const shown = hiddenValues === null ? null : renderObject(file, hiddenValues, manifest.name, path);
    return {
      ref,
      object,
      ...(shown !== null && !equalJson(shown, checked) && { shown: withClaimsRetained(shown, allow) }),
      ...(opened !== undefined && { opened }),
      recreate: mayRecreate(manifest.recreate, ref) && mayDelete(ref, allow),
      ...(groupKindOf(ref) === VOLUME_CLAIM.kind &&
        !mayRecreate(manifest.recreate, ref) && { keepsFixedFields: true as const }),
      hash: hashOf(object, ignored),
    };
  });
  return {
    bundle: manifest.name,
    digest: bundle.digest,
    objects: withRestartRoles(withSecretValues(objects, secretKeysByObject)),
    actionJobs,
    health: compileHealthRules(manifest.health.rules),
    drift: manifest.drift.mode,
    overlooked: ignoredByObject,
  } as unknown as RenderedBundle;
}

function withPlaintexts(values: ReadonlyMap<string, Value>, secrets: DecryptedSecrets): Map<string, Value> {
  return new Map(
    [...values].map(([name, value]) => {
      const plaintext = secrets.get(`\${${name}}`);
      return [name, typeof plaintext === "string" ? plaintext : value];
    }),
  );
}

/**
 * The hash includes the ignored fields. When they change, the object must be applied again to
 * record its state without them.
 */
function hashOf(object: KubeObject, { ignored, digests }: IgnoredFields): string {
  if (digests !== undefined) return sha256Hex(stringifySorted([object, ignored, digests] as unknown as Json));
  return sha256Hex(stringifySorted(ignored.length === 0 ? object : [object, ignored as unknown as Json]));
}

/** The rules that every rendered object must follow. */
export interface RenderRules {
  bundle: BundleManifest["name"];
  delegation: Delegation;
  checks: CompiledChecks;
  /**
   * The digests of the bundle's images. It is null during the build, when the list is not known yet
   * and images only need to be pinned.
   */
  listed: ReadonlySet<string> | null;
  secretVariables: readonly string[];
  actions: BundleManifest["actions"];
}

/** A rendered object, and the file that it came from. */
export interface RenderedFile {
  path: string;
  file: KubeObject;
  object: KubeObject;
}

/**
 * Renders and checks objects. Each error goes to `refuse`: a site throws the first one, a build
 * collects all.
 */
export function renderObjects(
  files: BundleFiles,
  values: ReadonlyMap<string, Value>,
  rules: RenderRules,
  refuse: (refusal: AppError) => void,
): RenderedFile[] {
  const seen = new Map<string, string>();
  return files.flatMap(({ path, object: file }) => {
    const object = renderObjectOrNull(refuse, file, values, rules.bundle, path);
    if (object === null) return [];
    for (const refusal of misplacedVariables(file, rules.secretVariables, path)) refuse(refusal);
    for (const refusal of refusalsOf(object, rules, path)) refuse(refusal);
    const name = formatRef(refOf(object));
    const duplicateOf = seen.get(name);
    if (duplicateOf !== undefined)
      refuse(
        new AppError("schema", `this is the same object as files/${duplicateOf}`, {
          where: `files/${path} ${name}`,
          fix: "remove or rename one of them",
        }),
      );
    seen.set(name, path);
    return [{ path, file, object }];
  });
}

function* refusalsOf(object: KubeObject, rules: RenderRules, path: string): Generator<AppError> {
  yield* metadataRefusals(object, path);
  yield* delegationRefusals(object, rules.delegation, path);
  yield* imageRefusals(object, rules.listed, path);
  yield* policyRefusals(object, rules.checks, path);
  const action = actionOfFile(rules.actions, path);
  if (action !== undefined) yield* actionRefusals(object, action, path);
}

function throwRefusal(refusal: AppError): never {
  throw refusal;
}

/** Returns null if the object cannot be rendered, in which case there is nothing to check. */
function renderObjectOrNull(
  refuse: (refusal: AppError) => void,
  ...args: Parameters<typeof renderObject>
): KubeObject | null {
  try {
    return renderObject(...args);
  } catch (refusal) {
    if (!(refusal instanceof AppError)) throw refusal;
    refuse(refusal);
    return null;
  }
}

export function renderObject(
  object: KubeObject,
  values: ReadonlyMap<string, Value>,
  bundle: string,
  path: string,
): KubeObject {
  const substituted = withoutCaPlaceholders(withoutJobTtl(substitute(object, values, BUNDLE_LABEL, path)));
  return withLabel(mergeStringData(substituted, path), bundle);
}

function withLabel(object: KubeObject, bundle: string): KubeObject {
  const labels = { ...objectAt(object.metadata, "labels"), [BUNDLE_LABEL]: bundle };
  return { ...object, metadata: { ...object.metadata, labels } };
}

/**
 * Removes `ttlSecondsAfterFinished` from a Job. If the cluster deleted the Job, the agent could not
 * tell whether it had run. The agent deletes the Job itself, after it has recorded the result.
 */
export function withoutJobTtl(object: KubeObject): KubeObject {
  if (groupKindOf(object) !== "Job.batch") return object;
  const { ttlSecondsAfterFinished: ttl, ...spec } = objectAt(object, "spec");
  return ttl === undefined ? object : { ...object, spec };
}
