import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { RootDocument, SigningRole } from "../../shared/contract/documents/root.ts";
import { parsePrivateKey } from "../../shared/crypto/ssh-private-key.ts";
import { type PublicKey, parsePublicKey } from "../../shared/crypto/ssh-public-key.ts";
import { AppError } from "../../shared/errors.ts";
import type { Journal } from "../../shared/ports.ts";
import { Progress } from "../output/progress.ts";
import { relativePath } from "../relative-path.ts";
import { inOneLine, runProcess } from "../run-process.ts";
import { signSsh } from "./sign-ssh.ts";
import { readBytes, readText, writeInGroups, writeWhole } from "./signed-files.ts";
import { verifyOnce } from "./verify-once.ts";

export const AGENT_FIX = "start ssh-agent and add the private key with `ssh-add`, or name the private key with --key";

export interface SignatureRequest {
  /** These documents are signed. Each signature is written to `<file>.<name>.sig`. */
  files: readonly string[];
  namespace: string;
  /** The file holds a private key, or the public key of a key in ssh-agent. */
  keyFile: string;
  /** Names the key. The default is the key's name in `keys`. */
  as?: string | undefined;
  /** Holds the public keys that may sign these documents, by name. */
  keys: Readonly<Record<string, string>>;
  /** A command that may sign thousands of documents passes this. */
  progress?: Progress;
}

/** Returns the public keys of a role or delegation, by name. */
export function roleKeys({ keys }: RootDocument, role: Pick<SigningRole, "keys"> | undefined): Record<string, string> {
  return Object.fromEntries(Object.entries(keys).filter(([name]) => role?.keys.includes(name)));
}

/**
 * Returns the paths of the signatures, which replace older signatures by the same key. The user is
 * asked only once for a key's passphrase.
 */
export async function signFiles(request: SignatureRequest, journal: Journal): Promise<string[]> {
  const { files, namespace, keyFile, keys, progress = new Progress(undefined) } = request;
  const documents = await Promise.all(files.map(readBytes));
  const signatures = await createSignatures(documents, namespace, keyFile, progress);
  let signer: PublicKey | undefined;
  let name = request.as;
  const signed = Array.from(progress.over("checking signatures", files), (file, index) => {
    const armored = signatures[index] ?? "";
    // One key has made all signatures, so it is parsed and looked up only once.
    signer = verifyOnce(documents[index] ?? Buffer.alloc(0), armored, namespace, signer && [signer]);
    name ??= keyName(signer, keys, keyFile);
    return { path: `${file}.${name}.sig`, armored };
  });
  await writeInGroups(signed, async ({ path, armored }) => {
    journal("sign.write", "before");
    await writeWhole(path, armored);
    journal("sign.write", "after");
  });
  return signed.map(({ path }) => path);
}

/** Private keys with a passphrase, and keys in ssh-agent or a token, are left to ssh-keygen. */
async function createSignatures(
  documents: readonly Buffer[],
  namespace: string,
  keyFile: string,
  progress: Progress,
): Promise<string[]> {
  const text = await readText(keyFile);
  if (!text.startsWith("-----BEGIN ")) return signWithSshKeygen(documents, namespace, keyFile);
  try {
    const key = parsePrivateKey(text);
    return Array.from(progress.over("signing", documents), (bytes) => signSsh(bytes, namespace, key));
  } catch (error) {
    if (error instanceof AppError && error.code === "key") return signWithSshKeygen(documents, namespace, keyFile);
    throw error;
  }
}

async function signWithSshKeygen(documents: readonly Buffer[], namespace: string, keyFile: string): Promise<string[]> {
  const folder = await mkdtemp(join(tmpdir(), "skerry-sign-"));
  try {
    const names = documents.map((_, index) => String(index));
    for (const [index, bytes] of documents.entries()) await writeFile(join(folder, String(index)), bytes);
    const args = ["-q", "-Y", "sign", "-n", namespace, "-f", keyFile, ...names];
    const { error, stderr } = await runProcess("ssh-keygen", args, { cwd: folder });
    if (error === null) return await Promise.all(names.map((name) => readText(join(folder, `${name}.sig`))));
    const message =
      typeof error.code === "string"
        ? "this key needs ssh-keygen, which cannot be started"
        : `ssh-keygen failed to sign: ${inOneLine(stderr)}`;
    const needsAgent = typeof error.code !== "string" && !(await readText(keyFile)).startsWith("-----BEGIN ");
    if (!needsAgent) throw new AppError("key", message, { where: keyFile, cause: error });
    const unset = process.env["SSH_AUTH_SOCK"] || process.platform === "win32" ? "" : ", but SSH_AUTH_SOCK is not set";
    const details = { where: keyFile, fix: AGENT_FIX, cause: error };
    throw new AppError("key", `${message}; a public key signs through ssh-agent${unset}`, details);
  } finally {
    await rm(folder, { recursive: true });
  }
}

function keyName(key: PublicKey, keys: Readonly<Record<string, string>>, keyFile: string): string {
  const entry = Object.entries(keys).find(([, line]) => Buffer.compare(parsePublicKey(line).wire, key.wire) === 0);
  if (entry !== undefined) return entry[0];
  throw new AppError("key", "the root does not allow this key to sign this document", {
    where: relativePath(process.cwd(), keyFile),
    fix: `sign with one of ${Object.keys(keys).join(", ")}, or name the key with --as NAME`,
  });
}
