/** This file makes the input of the checks from plain objects, without Git. */
import { type CheckFacts, NO_FACTS } from "../../../cli/checks/check-facts.ts";
import { checkVersion } from "../../../cli/checks/check-version.ts";
import type { Baseline, OtherVersion, VersionToCheck } from "../../../cli/checks/version-to-check.ts";
import type { BundleVersion } from "../../../cli/inspect/diff-bundles.ts";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import type { Rollout } from "../../../shared/contract/documents/rollout.ts";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import type { JsonObject, KubeObject } from "../../../shared/kubernetes/kube-object.ts";

/** Returns the version `1.NUMBER.0` of the bundle `pos`. */
export function pos(number: number, objects: readonly KubeObject[], settings: object = {}): BundleVersion {
  const files = objects.map((object, index) => ({
    path: `${index}-${object.kind}-${object.metadata.name}.json`.toLowerCase(),
    bytes: Buffer.from(JSON.stringify(object)),
  }));
  const manifest = {
    name: "pos",
    version: `1.${number}.0`,
    epoch: 1,
    seq: number,
    prev: null,
    floor: [1, 1],
    source: { path: "bundles/pos", inputs: {} },
    scope: [{ sites: {} }],
    files: files.map(({ path, bytes }) => ({ path, sha256: sha256Hex(bytes) })),
    images: [],
    health: {},
    drift: {},
    prune: {},
    ...settings,
  };
  return { manifest: manifest as unknown as BundleManifest, files };
}

export function site(id: string, fields: Partial<SiteRecord> = {}): SiteRecord {
  return { id, number: 1, labels: {}, values: {}, groups: {}, bundles: ["pos"], ...fields } as SiteRecord;
}

export function other(standing: OtherVersion["standing"], content: BundleVersion, ...sites: string[]): OtherVersion {
  return { content, standing, sites };
}

/** Describes a release from the folder `bundles/pos` to two sites. */
export function update(
  stable: BundleVersion | null,
  after: BundleVersion,
  more: Partial<Baseline> = {},
): VersionToCheck {
  const baseline = {
    named: stable,
    stable,
    isStableProven: true,
    others: [],
    stops: [],
    earlierStops: [],
    isKnownGood: false,
    ...more,
  };
  const rollout = ({ manifest }: BundleVersion) => ({ bundle: "pos", version: manifest.version, sites: {} }) as Rollout;
  const before = baseline.named && rollout(baseline.named);
  const published = [stable ?? [], ...baseline.others.map(({ content }) => content)].flat();
  const built = { ...after, warnings: [], harms: [] };
  return {
    after,
    isPublished: false,
    folder: { path: "bundles/pos", built } as unknown as VersionToCheck["folder"],
    acceptance: { file: "bundles/pos/bundle.yaml", names: [] },
    mayBeSkipped: false,
    rollouts: [{ name: "pos", file: "rollouts/pos.yaml", spec: rollout(after), before }],
    otherRollouts: [],
    history: {
      head: null,
      archived: [],
      versions: published.map(({ manifest }) => ({ commit: "", digest: "", manifest })),
    },
    baseline,
    records: [site("s-1"), site("s-2")],
    fleet: null,
    runs: [],
  };
}

export function accepting(version: VersionToCheck, ...names: string[]): VersionToCheck {
  return { ...version, acceptance: { ...version.acceptance, names } };
}

/** Returns the names that would accept the refusals, or the message of one that has no name. */
export function refused(version: VersionToCheck, facts: Partial<CheckFacts> = {}): string[] {
  const { refusals } = checkVersion(version, { ...NO_FACTS, ...facts });
  return refusals.map(({ message, fix = "" }) => /`--accept (\S+)`/.exec(fix)?.[1] ?? message);
}

export function refusedKinds(version: VersionToCheck, facts: Partial<CheckFacts> = {}): string[] {
  return refused(version, facts).map((name) => name.split(":")[0] ?? "");
}

/** Returns each refusal with its advice, as one text. */
export function refusalText(version: VersionToCheck, facts: Partial<CheckFacts> = {}): string {
  const { refusals } = checkVersion(version, { ...NO_FACTS, ...facts });
  return refusals.map(({ message, fix }) => `${message}; ${fix}`).join("\n");
}

export function object(apiVersion: string, kind: string, name: string, fields: JsonObject = {}): KubeObject {
  return { apiVersion, kind, metadata: { name, namespace: "shop" }, ...fields };
}

interface Workload {
  kind?: string;
  tag?: string;
  /** This is the value of the label `app`, which the selector has too. */
  app?: string;
  claim?: string;
  container?: JsonObject;
  spec?: JsonObject;
}

export function workload(name: string, options: Workload = {}): KubeObject {
  const { kind = "Deployment", tag = "1", app = name, claim, container, spec } = options;
  const mounts = claim === undefined ? {} : { volumeMounts: [{ name: "data", mountPath: "/data" }] };
  const volumes = claim === undefined ? [] : [{ name: "data", persistentVolumeClaim: { claimName: claim } }];
  const containers = [{ name: "main", image: `example.com/app:${tag}`, ...mounts, ...container }];
  const template = { metadata: { labels: { app } }, spec: { containers, volumes } };
  return object("apps/v1", kind, name, { spec: { selector: { matchLabels: { app } }, template, ...spec } });
}

export function job(name: string, args: string[] = [name], tag = "1"): KubeObject {
  const containers = [{ name: "main", image: `example.com/schema:${tag}`, args }];
  return object("batch/v1", "Job", name, { spec: { template: { spec: { containers } } } });
}

export function service(app: string, spec: JsonObject = {}): KubeObject {
  return object("v1", "Service", "till", { spec: { selector: { app }, ports: [{ port: 80 }], ...spec } });
}

export function configMap(name: string, data: JsonObject, fields: JsonObject = {}): KubeObject {
  return object("v1", "ConfigMap", name, { data, ...fields });
}
