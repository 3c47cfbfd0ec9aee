import { posix } from "node:path";
import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { AppError } from "../../../shared/errors.ts";
import { SINCE } from "../../../shared/features.ts";
import { isJsonObject, type JsonObject, objectAt } from "../../../shared/kubernetes/kube-object.ts";
import { type BundleFolder, filesBelow, readTexts } from "../../git/repository.ts";
import { withoutParents } from "../content/chart-source.ts";
import type { ObjectFile } from "../content/manifests.ts";
import { sourcePaths } from "../content/source-paths.ts";
import { encryptedFile } from "./encrypted-files.ts";

export interface SeparatedObjects {
  /** Holds the objects that SOPS did not encrypt. */
  open: readonly ObjectFile[];
  encrypted: ObjectFile[];
  /** This is set if older agents cannot decrypt one of the Secrets. */
  minAgent?: string | undefined;
}

/**
 * Finds encrypted Secrets among the objects, for example from `resources` of a kustomization. The
 * bundle gets each Secret's committed file, because the MAC of SOPS covers the order of values and
 * all metadata.
 */
export async function separateEncrypted(bundle: BundleFolder, files: readonly ObjectFile[]): Promise<SeparatedObjects> {
  const objects = files.filter(({ object }) => isJsonObject(object["sops"]));
  if (objects.length === 0) return { open: files, encrypted: [] };
  const committed = await filesBelow(bundle, await sourcePaths(bundle));
  const manifests = committed.filter(({ path, mode }) => /\.(?:ya?ml|json)$/.test(path) && mode.startsWith("100"));
  const texts = await readTexts(bundle.folder, manifests);
  let minAgent: string | undefined;
  const encrypted = objects.map((file) => {
    const mac = objectAt(file.object, "sops")["mac"];
    const source = texts.find(({ text }) => typeof mac === "string" && text.includes(mac));
    if (source === undefined) {
      throw new AppError("schema", "no committed file has the SOPS MAC of this Secret", {
        where: file.where("/sops/mac"),
        fix: "commit the Secret as `sops` wrote it",
      });
    }
    // Another repository may have folders such as `.k8s`, which a path in a version cannot have.
    const name = withoutParents(posix.relative(bundle.path, source.path)).replaceAll(/(?<=\/)[.-]|[^\w./-]/g, "_");
    return encryptedFile(source.path, source.text, name, (committedObject) => {
      const changed = applyBuildChanges(committedObject, file);
      // Older agents refuse a namespace that was added after the encryption: it changes the MAC.
      if (changed !== committedObject && !hasPartialMac(committedObject)) minAgent = SINCE.namespaceAfterEncryption;
      return changed;
    });
  });
  const open = files.filter((file) => !objects.includes(file));
  return { open, encrypted: encrypted.map(withOwnPath), minAgent };
}

/** Kustomize can make several Secrets from one file, such as one for each namespace. */
function withOwnPath(file: ObjectFile, index: number, all: readonly ObjectFile[]): ObjectFile {
  const earlier = all.slice(0, index).filter(({ path }) => path === file.path).length;
  return earlier === 0 ? file : { ...file, path: file.path.replace(/\.json$/, `.${earlier + 1}.json`) };
}

/**
 * Applies the changes of kustomize or Helm to the committed object. A new namespace is allowed, and
 * so is any metadata if the MAC covers only encrypted values. Throws `schema` for any other change.
 */
function applyBuildChanges(committed: JsonObject, { object, where }: ObjectFile): JsonObject {
  const before = objectAt(committed, "metadata");
  const metadata = differentKeys(before, object.metadata);
  const changes = [
    ...differentKeys({ ...committed, metadata: null }, { ...object, metadata: null }),
    ...metadata.map((key) => `metadata.${key}`),
  ];
  if (changes.length === 0) return committed;
  if (changes.length === metadata.length) {
    if (hasPartialMac(committed)) return { ...committed, metadata: object.metadata };
    const isNewNamespace = metadata.join() === "namespace" && before["namespace"] === undefined;
    if (isNewNamespace) {
      return { ...committed, metadata: { ...before, namespace: object.metadata["namespace"] ?? null } };
    }
  }
  throw new AppError("schema", `the build changes ${changes.join(" and ")}, which the MAC of SOPS protects`, {
    where: where(""),
    fix: "make the change with `sops edit`, or encrypt the file with `--mac-only-encrypted`, which allows other metadata",
  });
}

/** Returns true if the MAC covers only the encrypted values. */
function hasPartialMac(file: JsonObject): boolean {
  return objectAt(file, "sops")["mac_only_encrypted"] === true;
}

/** Null counts as a missing key. */
function differentKeys(a: JsonObject, b: JsonObject): string[] {
  const keys = new Set([...Object.keys(a), ...Object.keys(b)]);
  return [...keys].filter((key) => !equalJson(a[key] ?? null, b[key] ?? null));
}
