/** This file writes the sources of a till from a few settings, which merges change one by one. */

export const FOLDER = "bundles/pos";
export const SOURCE = `${FOLDER}/bundle.yaml`;
export const FIRST_VERSION = "1.1.0";

/**
 * Besides the keys of `FIRST_SETTINGS`, each key that begins with `note` is a ConfigMap of its own,
 * so that any of them can be reverted. `from` and `accept` are lines of bundle.yaml.
 */
export type Settings = Readonly<Record<string, string | undefined>>;

export const FIRST_SETTINGS: Settings = {
  image: "first",
  timeout: "first",
  vat: "first",
  motto: "first",
  /** The Service selects the Pods whose label `app` has this value. */
  service: "till",
  claim: "first",
  /** This label is in the selector of the Deployment, which Kubernetes does not let change. */
  tier: "first",
  job: "first",
};

/** Maps the name of each rollout to the settings in its file. */
export type Shape = Readonly<Record<string, Readonly<Record<string, unknown>>>>;

export function rolloutPath(name: string): string {
  return `rollouts/${name}.yaml`;
}

export function rolloutYaml(settings: Shape[string]): string {
  const lines = Object.entries({ sites: {}, waves: "auto", ...settings }).map(
    ([key, value]) => `${key}: ${JSON.stringify(value)}\n`,
  );
  return `kind: Rollout/v1\nbundle: pos\nversion: ${FIRST_VERSION}\n${lines.join("")}`;
}

export function versionIn(text: string | undefined): string {
  return /^version: "?([^"\n]+)/m.exec(text ?? "")?.[1] ?? FIRST_VERSION;
}

/** Sets a key of a YAML file that has each key on one line. */
export function withLine(text: string, key: string, value: string): string {
  const line = new RegExp(`^${key}: .*\\n|$(?![^])`, "m");
  return text.replace(line, () => `${key}: ${value}\n`);
}

/** `version` is the line of bundle.yaml, which only `skerry release` changes. */
export function sourceFiles(settings: Settings, rollouts: readonly string[], version: string): Map<string, string> {
  const { motto, from, accept } = settings;
  const source = `kind: BundleSource/v1
name: pos
version: ${version}
content: { manifests: . }
scope: [{ sites: {} }]
health: { holdFor: 1s, deadline: 20s }
rollouts: [${rollouts.join(", ")}]
variables:
  MOTTO: { type: string, default: ${motto} }
  BANNER: { type: string, default: none, settable: hub, pattern: "^[a-z0-9]+$" }
${from === undefined ? "" : `from: ${from}\n`}${accept === undefined ? "" : `accept: ${JSON.stringify(accept.split(" "))}\n`}`;
  const files = Object.entries(objectsOf(settings)).map(
    ([name, content]) => [`${FOLDER}/${name}.yaml`, `${JSON.stringify(content)}\n`] as const,
  );
  return new Map([[SOURCE, source], ...files]);
}

/** Returns the files that change with the settings. A null text deletes a file. */
export function editOfSettings(
  before: Settings,
  after: Settings,
  rollouts: readonly string[],
  main: { read(path: string): string | undefined },
): Map<string, string | null> {
  const version = versionIn(main.read(SOURCE));
  const old = sourceFiles(before, rollouts, version);
  const next = sourceFiles(after, rollouts, version);
  const changed = [...new Set([...old.keys(), ...next.keys()])].filter((path) => old.get(path) !== next.get(path));
  return new Map(changed.map((path) => [path, next.get(path) ?? null]));
}

function objectsOf(settings: Settings): Record<string, object> {
  const { image, timeout, vat, service, claim, tier, job } = settings;
  const labels = { app: "till", tier };
  const till = {
    name: "till",
    image: pinned(`till:${image}`),
    env: [{ name: "TIMEOUT", value: timeout }],
    volumeMounts: [{ name: "data", mountPath: "/data" }],
  };
  const volumes = [{ name: "data", persistentVolumeClaim: { claimName: `data-${claim}` } }];
  const template = { metadata: { labels }, spec: { containers: [till], volumes } };
  const schema = { name: "schema", image: pinned("schema:1"), args: [job] };
  const notes = Object.entries(settings).filter(([key, value]) => key.startsWith("note") && value !== undefined);
  return {
    claim: object("v1", "PersistentVolumeClaim", `data-${claim}`, {
      spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
    }),
    job: object("batch/v1", "Job", `schema-${job}`, {
      spec: { template: { spec: { restartPolicy: "Never", containers: [schema] } } },
    }),
    prices: object("v1", "ConfigMap", "prices", { data: { vat, motto: "${MOTTO}", banner: "${BANNER}" } }),
    service: object("v1", "Service", "till", { spec: { selector: { app: service }, ports: [{ port: 80 }] } }),
    till: object("apps/v1", "Deployment", "till", { spec: { selector: { matchLabels: labels }, template } }),
    ...Object.fromEntries(notes.map(([key, value]) => [key, object("v1", "ConfigMap", `note-${value}`, {})])),
  };
}

function object(apiVersion: string, kind: string, name: string, fields: object): object {
  return { apiVersion, kind, metadata: { name, namespace: "shop" }, ...fields };
}

/** An image with a digest needs no registry. */
function pinned(image: string): string {
  return `registry.example/${image}@sha256:${"1".repeat(64)}`;
}
