import { posix } from "node:path";
import { jsonPointer } from "../../../shared/contract/documents/validate.ts";
import { AppError } from "../../../shared/errors.ts";
import { MANIFEST_MAX_BYTES } from "../../../shared/files/file-size.ts";
import { leafValues } from "../../../shared/kubernetes/sops-secret.ts";
import { shellLine } from "../../../shared/shell-line.ts";
import { type BundleFolder, filesBelow, readFiles } from "../../git/repository.ts";
import { locationIn, type ObjectFile } from "../content/manifests.ts";
import { sourcePaths } from "../content/source-paths.ts";

const CIPHERTEXT = /ENC\[AES256_GCM,data:[\w+/=]*,iv:[\w+/=]+,tag:[\w+/=]+,type:[a-z]+\]/;
/** Matches the MAC of a whole file in YAML, JSON, dotenv or INI. */
const MAC = /mac"?\s*[:=]\s*"?(ENC\[AES256_GCM,[^\]]+\])/;
const KUSTOMIZATION = /\/(?:kustomization\.ya?ml|Kustomization)$/;

export function hasCiphertext(text: string): boolean {
  return CIPHERTEXT.test(text);
}

export interface CiphertextCheck {
  faults: AppError[];
  warnings: string[];
  /** Holds the objects that have a fault. */
  refused: ReadonlySet<ObjectFile>;
}

/**
 * Finds what SOPS encrypted but no site would decrypt: ciphertext in the `open` objects, and
 * encrypted files that are not part of the bundle. An application may decrypt a whole file itself,
 * so a whole file in an object that may be public is only a warning.
 */
export async function checkCiphertext(
  bundle: BundleFolder,
  { open, encrypted }: { open: readonly ObjectFile[]; encrypted: readonly ObjectFile[] },
  mayBePublic: (file: ObjectFile) => boolean,
): Promise<CiphertextCheck> {
  const committed = await readFiles(bundle.folder, await filesBelow(bundle, await sourcePaths(bundle)));
  // No object can come from a file above the limit.
  const texts = committed
    .filter(({ bytes }) => bytes.length <= MANIFEST_MAX_BYTES)
    .map(({ path, bytes }) => ({ path, text: bytes.toString("latin1") }));
  const sources = texts.filter(({ text }) => MAC.test(text));
  const isSecretOfBundle = (text: string) =>
    encrypted.some(({ bytes }) => Buffer.from(bytes).includes(MAC.exec(text)?.[1] ?? text));
  const used = new Set(sources.filter(({ text }) => isSecretOfBundle(text)).map(({ path }) => path));
  const result = { faults: [] as AppError[], warnings: [] as string[], refused: new Set<ObjectFile>() };
  for (const file of open) {
    const found = ciphertextsIn(file);
    const origins = found.map(({ ciphertext }) => sources.find(({ text }) => text.includes(ciphertext))?.path);
    for (const origin of origins) if (origin !== undefined) used.add(origin);
    const index = found.findIndex(({ isWholeFile }) => !isWholeFile || !mayBePublic(file));
    const [first, origin] = [found.at(Math.max(index, 0)), origins.at(Math.max(index, 0))];
    if (first === undefined) continue;
    const where = locationIn(file, first.pointer);
    const message = `SOPS encrypted this value${origin === undefined ? "" : ` in ${origin}`}, but sites decrypt only files that are a whole Secret: the application would get the ciphertext`;
    if (index === -1) result.warnings.push(`${where}: ${message}`);
    else {
      result.faults.push(new AppError("unsupported", message, { where, fix: conversion(origin, first.isWholeFile) }));
      result.refused.add(file);
    }
  }
  // A kustomization for other sites may use the file.
  const isReferenced = (path: string) =>
    texts.some(
      (other) => KUSTOMIZATION.test(other.path) && other.text.includes(posix.relative(posix.dirname(other.path), path)),
    );
  const unused = sources.filter(({ path }) => !used.has(path) && !isReferenced(path));
  result.warnings.push(
    ...unused.map(
      ({ path }) =>
        `${path}:1: this encrypted file is not in the bundle, so no site gets it; write \`secrets: [${path.slice(bundle.path.length + 1)}]\` in bundle.yaml, or delete the file`,
    ),
  );
  return result;
}

/** Also searches base64 values, as in Secrets and `binaryData`. */
function ciphertextsIn({ object }: ObjectFile): { pointer: string; ciphertext: string; isWholeFile: boolean }[] {
  return leafValues(object).flatMap(([path, value]) => {
    if (typeof value !== "string") return [];
    const isBase64 = (object.kind === "Secret" || path[0] === "binaryData") && !hasCiphertext(value);
    const text = isBase64 ? Buffer.from(value, "base64").toString("latin1") : value;
    const [ciphertext] = CIPHERTEXT.exec(text) ?? [];
    return ciphertext === undefined ? [] : [{ pointer: jsonPointer(path), ciphertext, isWholeFile: MAC.test(text) }];
  });
}

function conversion(origin: string | undefined, isWholeFile: boolean): string {
  const then = "encrypt it with `sops`, and list it under secrets";
  if (origin === undefined || !(isWholeFile || origin.endsWith(".env")))
    return `write the value into a Secret, ${then}`;
  const from = isWholeFile ? `--from-file=${posix.basename(origin)}=/dev/stdin` : "--from-env-file=/dev/stdin";
  return `make a Secret of the file with \`sops decrypt ${shellLine(origin)} | kubectl create secret generic NAME -n NAMESPACE ${shellLine(from)} --dry-run=client -o yaml\`, ${then}`;
}
