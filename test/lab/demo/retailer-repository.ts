/**
 * The retailer's repository has the files and branches that `skerry` would have left, so commands
 * work in a clone of it. Writing them directly takes a fraction of the time.
 */

import { execFileSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { stringify } from "yaml";
import { tryBuild } from "../../../cli/build/build-bundle.ts";
import { encryptEntry } from "../../../cli/features/secrets/entry-content.ts";
import { Sealer } from "../../../cli/features/secrets/sealer.ts";
import { VALUES_NAMESPACE, VALUES_PATH, type ValuesFile } from "../../../cli/features/secrets/values-file.ts";
import type { PublishedVersion } from "../../../cli/git/bundle-history.ts";
import { inGitSession } from "../../../cli/git/git-session.ts";
import { draftOf } from "../../../cli/join/site-drafts.ts";
import { updateDraft } from "../../../cli/sign/sign-sites.ts";
import { BUNDLE_NAMESPACE } from "../../../shared/contract/documents/bundle-manifest.ts";
import type { RootDocument } from "../../../shared/contract/documents/root.ts";
import { withDescription } from "../../../shared/contract/documents/site-details.ts";
import { withSecrets } from "../../../shared/contract/documents/site-secrets.ts";
import { ageIdentityFrom, formatAgeIdentity } from "../../../shared/crypto/age-key.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { formatEd25519 } from "../../../shared/crypto/ssh-private-key.ts";
import { recordBranch } from "../../../shared/source/source.ts";
import type { TrustedRoot } from "../../../shared/verify/root.ts";
import { keyOf } from "../../faults/hub-site.ts";
import { FLEET } from "../../hub/engine/fake-site.ts";
import {
  boxOf,
  CREATED,
  filesOfBundle,
  keys,
  line,
  sign,
  signBytes,
  signedFiles,
  signedRoot,
  signedSite,
  siteDocument,
  trustedRoot,
} from "../../support/fleet.ts";
import { commitFiles, type Files } from "../git/repository.ts";
import { storeAt } from "./shops.ts";
import { WITH_LOGS } from "./simulated-logs.ts";

/** Each site has four values and its secret values for this bundle. */
const WITH_VALUES = "point-of-sale";
const SECRETS = ["DATABASE_PASSWORD", "TERMINAL_KEY"];
const READER = ageIdentityFrom(Buffer.alloc(32, 11));
const ATTRIBUTES = "* text=auto eol=lf\nroot/* -text\nsites/* -text\nrollouts/* -text\n";

export interface Release {
  bundle: string;
  version: string;
  /** Holds the settings of each rollout file, by the name of the rollout. */
  rollouts: Readonly<Record<string, object>>;
}

export class RetailerRepository {
  readonly #bare: string;
  /** A build looks for ignored files, so it needs a work tree. This one shares the objects. */
  readonly #emptyClone: string;
  readonly #root: RootDocument;
  readonly #values: ValuesFile;
  readonly #main: Record<string, Files[string]>;
  readonly #recordBranches = new Map<string, Files>();
  readonly #versions = new Map<string, PublishedVersion[]>();

  /** Publishes the root in the empty repository `bare`. */
  constructor(bare: string, root: RootDocument, secrets: readonly string[] = SECRETS) {
    this.#values = secretValues(secrets);
    this.#bare = bare;
    this.#root = root;
    const trust = signedFiles("root/1.json", signedRoot(root));
    commitFiles(bare, "trust", trust, "Add the root");
    this.#emptyClone = join(bare, "empty-clone");
    execFileSync("git", ["clone", "--quiet", "--shared", "--no-checkout", bare, this.#emptyClone], { stdio: "pipe" });
    const values = signedFiles(VALUES_PATH, sign(this.#values, VALUES_NAMESPACE, { site: keys.site }));
    this.#main = { ".gitattributes": ATTRIBUTES, "stale-drafts.txt": "", ...trust, ...values };
  }

  /** Publishes the records of the stores with these indexes. */
  async addSites(indexes: readonly number[]): Promise<void> {
    const sealer = new Sealer(this.#values, async () => [READER]);
    for (const index of indexes) {
      // The Git server and the sites run in this process, and must not wait for thousands of records.
      await setImmediate();
      const { id, labels, name } = storeAt(index);
      const box = boxOf(id).recipient;
      const site = siteDocument({ id, labels, box, bundles: ["*"], reportKeys: [line(keyOf(id))] });
      const plain = { [WITH_VALUES]: { STORE: index + 1, CURRENCY: "EUR", LANGUAGE: "de", TILLS: 2 + (index % 9) } };
      site.values = withSecrets(withDescription(plain, { displayName: name }), await sealer.secretsFor(site, null));
      const files = signedFiles(`sites/${id}.json`, signedSite(site));
      const branch = recordBranch(sha256Hex(id));
      this.#recordBranches.set(branch, Object.assign(this.#recordBranches.get(branch) ?? {}, files));
      Object.assign(this.#main, files, { [`sites/${id}.yaml`]: updateDraft("", draftOf(site)) });
    }
    commitFiles(this.#bare, "main", this.#main, "Add sites");
    for (const [branch, files] of this.#recordBranches) commitFiles(this.#bare, branch, files, "Add site records");
  }

  /** Builds and publishes these versions, and commits their rollout files. */
  async release(subject: string, releases: readonly Release[], now: number): Promise<void> {
    const secrets = this.#values.entries.map(({ name }) => name);
    Object.assign(this.#main, ...releases.map((release) => sourcesOf(release, secrets)));
    commitFiles(this.#bare, "main", this.#main, subject);
    const commit = execFileSync("git", ["-C", this.#bare, "rev-parse", "main"], { encoding: "utf8" }).trim();
    await inGitSession(async () => {
      for (const { bundle } of releases) await this.#publish(bundle, commit, now);
    });
    for (const { bundle, version, rollouts } of releases) {
      for (const [name, settings] of Object.entries(rollouts))
        this.#main[`rollouts/${name}.yaml`] = stringify({
          kind: "Rollout/v1",
          bundle,
          version,
          waves: [],
          ...settings,
        });
    }
    commitFiles(this.#bare, "main", this.#main, "Roll out the new versions");
  }

  async #publish(name: string, commit: string, now: number): Promise<void> {
    const [folder, path, versions] = [this.#emptyClone, `bundles/${name}`, this.#versions.get(name) ?? []];
    const { built, faults } = await tryBuild(
      { folder, commit, committedAt: Math.floor(now / 1000), origin: "https://git.example.com/shops.git" },
      { folder, treeish: commit, path },
      this.#root,
      async () => ({ head: null, versions, archived: [], reserved: [] }),
    );
    if (built === null) throw new AggregateError(faults);
    const { manifest, body, digest } = built;
    const document = signBytes(body, BUNDLE_NAMESPACE, { pos: keys.pos });
    const files = new Map(built.files.map((file) => [file.path, file.bytes]));
    commitFiles(this.#bare, path, filesOfBundle({ document, files }), manifest.version);
    this.#versions.set(name, [{ commit: path, digest, manifest }, ...versions]);
  }
}

export function retailerRoot(hub: RootDocument["hubs"][number]): TrustedRoot {
  const delegation = { pattern: "*", keys: ["pos"], threshold: 1, epoch: 1, namespaces: ["shop"], kinds: ["*"] };
  return trustedRoot({ bundles: [delegation], hubs: [hub] });
}

/** Gives `skerry` the keys for releases, site records and secrets, in this `XDG_CONFIG_HOME`. */
export function writeOperatorKeys(configHome: string): void {
  const folder = join(configHome, "skerry/fleets", FLEET, "keys");
  mkdirSync(folder, { recursive: true });
  for (const name of ["pos", "site"] as const)
    writeFileSync(join(folder, name), formatEd25519(keys[name], name), { mode: 0o600 });
  writeFileSync(join(folder, "secrets.age"), formatAgeIdentity(READER), { mode: 0o600 });
}

function secretValues(secrets: readonly string[]): ValuesFile {
  const readers = { operator: READER.recipient };
  const common = { kind: "random", bundle: WITH_VALUES, selector: {}, setAt: CREATED, encrypted: "" } as const;
  const entries = secrets.map((name) =>
    encryptEntry({ ...common, id: sha256Hex(name).slice(0, 16), name }, { seed: sha256Hex(name) }, readers),
  );
  return { fleet: FLEET, number: 1, readers, entries };
}

/** A bundle has three workloads, each with a ConfigMap and a Service. */
function sourcesOf({ bundle: name, version, rollouts }: Release, secrets: readonly string[]): Files {
  const hasValues = name === WITH_VALUES;
  const variables = {
    REGION: { label: "region", default: "none" },
    ...(hasValues && {
      STORE: { type: "integer", default: 1 },
      TILLS: { type: "integer", default: 1 },
      CURRENCY: { type: "string", default: "EUR" },
      LANGUAGE: { type: "string", default: "en" },
    }),
  };
  const settings = Object.keys(variables)
    .map((variable) => `${variable}=\${${variable}}`)
    .join(" ");
  const secret = {
    apiVersion: "v1",
    kind: "Secret",
    metadata: { name, namespace: "shop" },
    stringData: Object.fromEntries(secrets.map((variable) => [variable, `\${${variable}}`])),
  };
  const source = {
    kind: "BundleSource/v1",
    name,
    version,
    content: { manifests: "manifests" },
    scope: [{ sites: {} }],
  };
  return {
    [`bundles/${name}/bundle.yaml`]: stringify({
      ...source,
      health: { holdFor: "2s", deadline: "10m" },
      rollouts: Object.keys(rollouts),
      restartOnChange: true,
      variables,
      ...(hasValues && { secretVariables: secrets }),
      ...(name === WITH_LOGS && { logs: { sites: {} } }),
    }),
    [`bundles/${name}/manifests/app.yaml`]: workloadOf(name, version, settings),
    [`bundles/${name}/manifests/api.yaml`]: workloadOf(`${name}-api`, version, settings),
    [`bundles/${name}/manifests/worker.yaml`]: workloadOf(`${name}-worker`, version, settings),
    ...(hasValues && { [`bundles/${name}/manifests/secret.yaml`]: stringify(secret) }),
  };
}

/** The image has a digest, so commands work although its registry does not exist. */
function workloadOf(name: string, version: string, settings: string): string {
  return `apiVersion: v1
kind: ConfigMap
metadata: { name: ${name}, namespace: shop }
data:
  SETTINGS: "${settings}"
  LOG_LEVEL: info
---
apiVersion: v1
kind: Service
metadata: { name: ${name}, namespace: shop }
spec: { selector: { app: ${name} }, ports: [{ port: 80 }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: ${name}, namespace: shop }
spec:
  selector: { matchLabels: { app: ${name} } }
  template:
    metadata: { labels: { app: ${name} } }
    spec:
      containers:
        - name: app
          image: registry.invalid/${name}@sha256:${sha256Hex(name + version)}
          envFrom: [{ configMapRef: { name: ${name} } }]
          resources: { requests: { cpu: 10m, memory: 32Mi }, limits: { memory: 128Mi } }
`;
}
