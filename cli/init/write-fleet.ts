import { randomBytes } from "node:crypto";
import { mkdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import { selfSigned } from "../../hub/tls/certificate.ts";
import { formatEd25519, generateEd25519, parsePrivateKey } from "../../shared/crypto/ssh-private-key.ts";
import { formatPublicKey } from "../../shared/crypto/ssh-public-key.ts";
import { ROOT_NAMESPACE } from "../../shared/documents/root.ts";
import { formatTimestamp } from "../../shared/documents/schema-types.ts";
import { certificatesIn } from "../../shared/http/pinned-certificate.ts";
import type { Journal } from "../../shared/ports.ts";
import type { CliContext } from "../context.ts";
import { sharedTokenFile } from "../login/credentials.ts";
import { readRootChain } from "../sign/root-chain.ts";
import { signFiles } from "../sign/sign-file.ts";
import { readBytesOrNull, readText, readTextOrEmpty, writeJournaled, writeWhole } from "../sign/signed-files.ts";
import { writeRoot } from "../sign/write-root.ts";
import { type FleetSetup, hubYaml, rootYaml } from "./fleet-setup.ts";

/** By their names in the root: the files in the fleet's private folder. */
const KEYS = { root: "keys/root", site: "keys/site", release: "keys/release", hub: "hub/assign" };
const SECRET_BYTES = 32;

/** What `writeFleet` puts into the fleet repository. */
export const FLEET_FILES: readonly string[] = [
  ".gitattributes",
  "root.yaml",
  ...Object.keys(KEYS).map((name) => `keys/${name}.pub`),
  "keys/hub.crt",
  "root/1.json",
  "root/1.json.root.sig",
];

export interface FleetFolders {
  repository: string;
  /** For keys and the hub's files. */
  secrets: string;
}

/**
 * Writes keys, certificate, signed root and the folder of the hub. A key, a token or a root that
 * exists is never replaced, so an interrupted call can be repeated.
 */
export async function writeFleet(
  { env, journal, now }: CliContext,
  { repository, secrets }: FleetFolders,
  setup: FleetSetup,
  gitToken: string | null,
): Promise<void> {
  const keep = async (path: string, create: () => string) => {
    const file = join(secrets, path);
    if ((await readBytesOrNull(file)) === null) await writeSecret(file, create(), journal);
    return readText(file);
  };
  const from = join(repository, "root.yaml");
  await writeJournaled(from, rootYaml(setup), journal);
  for (const [name, path] of Object.entries(KEYS)) {
    const key = parsePrivateKey(await keep(path, () => formatEd25519(generateEd25519(), name)));
    await writeJournaled(join(repository, `keys/${name}.pub`), `${formatPublicKey(key.public)} ${name}\n`, journal);
  }
  const tls = await keep("hub/tls.pem", () => {
    const { key, cert } = selfSigned([setup.hub.host], now);
    return key + cert;
  });
  await writeJournaled(join(repository, "keys/hub.crt"), certificatesIn(tls).join(""), journal);

  const root = join(repository, "root/1.json");
  if ((await readBytesOrNull(root)) === null) {
    await writeRoot(repository, { from, first: true, createdAt: formatTimestamp(now) }, journal);
  }
  const keyFile = join(secrets, KEYS.root);
  await signFiles({ files: [root], namespace: ROOT_NAMESPACE, keyFile, as: "root", keys: {} }, journal);
  const { digest } = (await readRootChain(repository)).newest;

  const token = await keep("hub/token", () => `${randomBytes(SECRET_BYTES).toString("hex")}\n`);
  const ownCopy = sharedTokenFile(`https://${setup.hub.host}:${setup.hub.port}`, env);
  if (ownCopy !== null) await writeSecret(ownCopy, token, journal);
  const gitTokenFile = join(secrets, "hub/git-token");
  if (gitToken !== null) await writeSecret(gitTokenFile, gitToken, journal);
  const hasGitToken = (await readTextOrEmpty(gitTokenFile)) !== "";
  await writeSecret(join(secrets, "hub/hub.yaml"), hubYaml(setup, digest, hasGitToken), journal);
}

async function writeSecret(file: string, content: string, journal: Journal): Promise<void> {
  await mkdir(dirname(file), { recursive: true, mode: 0o700 });
  journal("build.write", "before");
  await writeWhole(file, content, 0o600);
  journal("build.write", "after");
}
