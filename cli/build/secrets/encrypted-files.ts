import picomatch from "picomatch/posix.js";
import { FILE_MAX_BYTES } from "../../../shared/contract/documents/bundle-manifest.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { AppError } from "../../../shared/errors.ts";
import { isJsonObject, type JsonObject, type KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { readSopsSecret } from "../../../shared/kubernetes/sops-secret.ts";
import { redactSecret, withoutEncryptedValues } from "../../../shared/render/encrypted-secret.ts";
import { parseKubeObject, verifyStoredFile } from "../../../shared/verify/bundle-file.ts";
import { readYamlAsKubectl } from "../../../shared/yaml/yaml-documents.ts";
import { type BundleFolder, type CommittedFile, filesAt, missingPath, readTexts } from "../../git/repository.ts";
import type { BundleSource } from "../bundle-source.ts";
import { atSourceLine } from "../checks/rendered-objects.ts";
import type { ObjectFile } from "../content/manifests.ts";

/** Matches a group's public X25519 key. */
const RECIPIENT = /^age1[0-9a-z]{58}$/;

/** Reads the files that `secrets` in bundle.yaml selects. Each `object` is the redacted Secret. */
export async function readEncryptedFiles(bundle: BundleFolder, source: BundleSource): Promise<ObjectFile[]> {
  if (source.secrets.length === 0) return [];
  const committed = await filesAt(bundle.folder, bundle.treeish, `${bundle.path}/`);
  const selected = new Set<CommittedFile>();
  for (const [index, glob] of source.secrets.entries()) {
    const matches = secretFilePattern(bundle.path, glob);
    const matching = committed.filter(({ path, mode }) => mode.startsWith("100") && matches(path));
    if (matching.length === 0) throw missingPath(`${bundle.path}/${glob}`, source.where(`/secrets/${index}`));
    for (const file of matching) selected.add(file);
  }
  const texts = await readTexts(bundle.folder, [...selected]);
  return texts.map(({ path, text }) => encryptedFile(path, text, path.slice(bundle.path.length + 1)));
}

/** Returns the same files with only their unencrypted values. */
export function readableParts(encrypted: readonly ObjectFile[]): ObjectFile[] {
  return encrypted.map((file) => ({ ...file, object: withoutEncryptedValues(file.object) }));
}

/** SOPS can be configured to leave some values unencrypted. */
export function plaintextWarnings(encrypted: readonly ObjectFile[]): string[] {
  return readableParts(encrypted).flatMap(({ object, where }) =>
    (["data", "stringData"] as const).flatMap((member) =>
      Object.keys(isJsonObject(object[member]) ? object[member] : {}).map(
        (key) => `${where(`/${member}/${key}`)}: this value of an encrypted Secret is not encrypted`,
      ),
    ),
  );
}

/**
 * Reads a Secret that SOPS encrypted. The order of all keys is kept, because the MAC depends on it.
 * `change` applies changes that the MAC allows.
 */
export function encryptedFile(
  sourcePath: string,
  text: string,
  name: string,
  change: (committed: JsonObject) => JsonObject = (committed) => committed,
): ObjectFile {
  const { documents, warnings } = readYamlAsKubectl(text, sourcePath);
  const [document, second] = documents;
  const where = (pointer: string) => `${sourcePath}:${document?.lineOf(pointer) ?? 1}`;
  const [warning] = warnings;
  if (warning !== undefined) {
    throw new AppError("schema", `SOPS and kubectl read \`${warning.text}\` differently, so the MAC would be wrong`, {
      where: warning.where,
      fix: "edit the file with `sops`, and put this text in quotes",
    });
  }
  if (document === undefined || second !== undefined || !isJsonObject(document.value)) {
    throw new AppError("schema", "an encrypted file must have exactly one Secret", {
      where: where(""),
      fix: "write each Secret to its own file",
    });
  }
  const numericKey = numericKeyIn(document.value);
  if (numericKey !== undefined) {
    throw new AppError("schema", `the key ${numericKey} is a number: JSON would move it, and the MAC would be wrong`, {
      where: where(""),
      fix: "edit the file with `sops`, and rename the key",
    });
  }
  const path = name.replace(/\.ya?ml$/, ".json");
  const value = change(document.value);
  const bytes = Buffer.from(`${JSON.stringify(value)}\n`);
  if (bytes.byteLength > FILE_MAX_BYTES) {
    throw new AppError("too-large", `${bytes.byteLength} bytes, at most ${FILE_MAX_BYTES}`, { where: where("") });
  }
  const file = { path, bytes, where, object: value as KubeObject };
  try {
    const object = parseKubeObject(verifyStoredFile(sha256Hex(bytes), bytes), path);
    requireGroupKey(object, path);
    return { ...file, object: redactSecret(object, path) };
  } catch (error) {
    throw error instanceof AppError ? atSourceLine(error, [file], where) : error;
  }
}

function requireGroupKey(object: KubeObject, path: string): void {
  const recipients = readSopsSecret(object, `files/${path}`).metadata.age.map(({ recipient }) => recipient);
  if (recipients.some((recipient) => RECIPIENT.test(recipient))) return;
  throw new AppError("key", `no recipient is the age key of a group: ${recipients.join(", ") || "(none)"}`, {
    where: `files/${path} /sops/age`,
    fix: "encrypt the file for public keys of `age-keygen`: age1 and 58 letters and digits",
  });
}

/** Returns a test for paths of the repository. In `glob`, `*` matches any part of one name. */
export function secretFilePattern(bundlePath: string, glob: string): (path: string) => boolean {
  const matches = picomatch(glob, { dot: true, noglobstar: true });
  return (path) => path.startsWith(`${bundlePath}/`) && matches(path.slice(bundlePath.length + 1));
}

/** Finds a numeric key, which JavaScript would sort before all other keys. */
function numericKeyIn(value: unknown): string | undefined {
  if (Array.isArray(value)) return value.map(numericKeyIn).find((key) => key !== undefined);
  if (!isJsonObject(value)) return undefined;
  return Object.keys(value).find((key) => /^\d+$/.test(key)) ?? numericKeyIn(Object.values(value));
}
