import { randomBytes } from "node:crypto";
import { mkdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import { ROOT_NAMESPACE } from "../../shared/contract/documents/root.ts";
import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import { formatEd25519, generateEd25519, parsePrivateKey } from "../../shared/crypto/ssh-private-key.ts";
import { formatPublicKey } from "../../shared/crypto/ssh-public-key.ts";
import { certificatesIn } from "../../shared/http/pinned-certificate.ts";
import type { Journal } from "../../shared/ports.ts";
import { bundleSource } from "../build/bundle-source.ts";
import { LINE_ENDING_RULE } from "../build/checks/work-tree.ts";
import type { CliContext } from "../context.ts";
import { SETTINGS_FILE, SETTINGS_OF_NEW_FLEET } from "../features/policies/policy-settings.ts";
import { sharedTokenFile } from "../login/credentials.ts";
import { editorSchema, schemaPath } from "../sign/editor-schemas.ts";
import { readRootChain } from "../sign/root-chain.ts";
import { signFiles } from "../sign/sign-file.ts";
import { readBytesOrNull, readText, readTextOrEmpty, writeJournaled, writeWhole } from "../sign/signed-files.ts";
import { formatStaleDrafts, STALE_DRAFTS_FILE } from "../sign/stale-drafts.ts";
import { writeRoot } from "../sign/write-root.ts";
import { siteDraft } from "../sign/write-site-records.ts";
import { DEPLOY_KEY, type FleetSetup, hubYaml, rootYaml } from "./fleet-setup.ts";
import { newDeployKey } from "./ssh-settings.ts";

/**
 * These keys belong to people. They have the same names in the root and in `keys/` of the fleet's
 * private folder.
 */
const KEYS = ["root", "site", "release"];
const SECRET_BYTES = 32;
const SCHEMAS = [
  ["bundle", bundleSource],
  ["site", siteDraft],
] as const;

/** `writeFleet` puts these files into the fleet repository. */
export const FLEET_FILES: readonly string[] = [
  ".gitattributes",
  "root.yaml",
  SETTINGS_FILE,
  STALE_DRAFTS_FILE,
  ...SCHEMAS.map(([kind]) => schemaPath(kind)),
  ...[...KEYS, "hub"].map((name) => `keys/${name}.pub`),
  "keys/hub.crt",
  "root/1.json",
  "root/1.json.root.sig",
];

export interface FleetFolders {
  repository: string;
  /** This private folder holds the keys and the hub's files. */
  secrets: string;
}

/**
 * Writes the keys, the certificate, the signed root and the hub's folder. An existing key, token or
 * root is never replaced, so an interrupted call can be repeated.
 */
export async function writeFleet(
  context: CliContext,
  { repository, secrets }: FleetFolders,
  setup: FleetSetup,
  gitToken: string | null,
): Promise<void> {
  const { journal, now } = context;
  const from = join(repository, "root.yaml");
  await writeJournaled(from, rootYaml(setup), journal);
  await writeLineEndingRule(join(repository, ".gitattributes"), journal);
  const policySettings = join(repository, SETTINGS_FILE);
  if ((await readBytesOrNull(policySettings)) === null)
    await writeJournaled(policySettings, SETTINGS_OF_NEW_FLEET, journal);
  for (const [kind, schema] of SCHEMAS) {
    const file = join(repository, schemaPath(kind));
    if ((await readBytesOrNull(file)) === null)
      await writeJournaled(file, `${JSON.stringify(editorSchema(kind, schema), null, 2)}\n`, journal);
  }
  const staleDrafts = join(repository, STALE_DRAFTS_FILE);
  if ((await readBytesOrNull(staleDrafts)) === null) await writeJournaled(staleDrafts, formatStaleDrafts([]), journal);
  const writePublic = (name: string, key: string) =>
    writeJournaled(join(repository, `keys/${name}.pub`), `${key} ${name}\n`, journal);
  for (const name of KEYS) await writePublic(name, await keepKey(join(secrets, "keys", name), name, journal));
  const { assignKey, certificate } = await keepHubIdentity(context, join(secrets, "hub"), setup);
  await writePublic("hub", assignKey);
  await writeJournaled(join(repository, "keys/hub.crt"), certificate, journal);

  const root = join(repository, "root/1.json");
  if ((await readBytesOrNull(root)) === null) {
    await writeRoot(repository, { from, first: true, createdAt: formatTimestamp(now) }, journal);
  }
  const keyFile = join(secrets, "keys/root");
  await signFiles({ files: [root], namespace: ROOT_NAMESPACE, keyFile, as: "root", keys: {} }, journal);
  const { digest } = (await readRootChain(repository)).newest;
  await writeHubConfig(context, join(secrets, "hub"), setup, digest, gitToken);
}

/** The rule comes first, because Git lets each later line override it. */
async function writeLineEndingRule(file: string, journal: Journal): Promise<void> {
  const present = await readTextOrEmpty(file);
  if (present.split(/\r?\n/).includes(LINE_ENDING_RULE)) return;
  const comment = "# Text files have LF on every machine. For a file that needs CRLF, add a line `PATH -text`.";
  await writeJournaled(file, `${comment}\n${LINE_ENDING_RULE}\n${present}`, journal);
}

/** Holds what a root says about a hub. */
export interface HubIdentity {
  assignKey: string;
  /** The certificate is in PEM format. */
  certificate: string;
}

/** Creates the key and the certificate, unless the hub's folder already has them. */
export async function keepHubIdentity(
  { journal, now }: CliContext,
  folder: string,
  setup: FleetSetup,
): Promise<HubIdentity> {
  const assignKey = await keepKey(join(folder, "assign"), "hub", journal);
  // The library for certificates is large, so only this command loads it.
  const { selfSigned } = await import("../../shared/tls/certificate.ts");
  const tls = await keep(join(folder, "tls.pem"), journal, () => {
    const { key, cert } = selfSigned([setup.hub.host], now);
    return key + cert;
  });
  return { assignKey, certificate: certificatesIn(tls).join("") };
}

/** Writes the remaining files of the hub's folder. `digest` is the first root's digest. */
export async function writeHubConfig(
  { env, journal }: CliContext,
  folder: string,
  setup: FleetSetup,
  digest: string,
  gitToken: string | null,
): Promise<void> {
  const token = await keep(join(folder, "token"), journal, () => `${randomBytes(SECRET_BYTES).toString("hex")}\n`);
  const ownCopy = sharedTokenFile(`https://${setup.hub.host}:${setup.hub.port}`, env);
  if (ownCopy !== null) await writeSecret(ownCopy, token, journal);
  if (setup.hostKeys !== undefined) await keep(join(folder, DEPLOY_KEY), journal, () => newDeployKey(setup.git));
  const gitTokenFile = join(folder, "git-token");
  if (gitToken !== null) await writeSecret(gitTokenFile, gitToken, journal);
  const hasGitToken = (await readTextOrEmpty(gitTokenFile)) !== "";
  await writeSecret(join(folder, "hub.yaml"), hubYaml(setup, digest, hasGitToken), journal);
}

/** Returns the public key. */
async function keepKey(file: string, name: string, journal: Journal): Promise<string> {
  return formatPublicKey(
    parsePrivateKey(await keep(file, journal, () => formatEd25519(generateEd25519(), name))).public,
  );
}

async function keep(file: string, journal: Journal, create: () => string): Promise<string> {
  if ((await readBytesOrNull(file)) === null) await writeSecret(file, create(), journal);
  return readText(file);
}

async function writeSecret(file: string, content: string, journal: Journal): Promise<void> {
  await mkdir(dirname(file), { recursive: true, mode: 0o700 });
  journal("build.write", "before");
  await writeWhole(file, content, 0o600);
  journal("build.write", "after");
}
