import { AppError } from "../../../shared/errors.ts";
import { isJsonObject, type KubeObject, objectAt, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { removesObject } from "../../../shared/render/overlays.ts";
import { keysWithVariables } from "../../../shared/render/secret-variables.ts";
import type { BundleSource } from "../bundle-source.ts";
import { locationIn, type ObjectFile } from "../content/manifests.ts";
import { type Harm, subjectOf } from "../harms.ts";

/** Matches from a header to the end of its key, or of the text. */
const PEM_BLOCK = /-----BEGIN [A-Z ]*PRIVATE KEY-----.*?(?=-----(?:END|BEGIN)|$)/gs;
/** A key inside JSON or a program is known by its first line of base64. */
const WITH_BASE64 = /^.{0,300}?[A-Za-z0-9+/]{60}/s;
/** Matches a key as a PEM file has it, but not a template whose next line is like `$KEY`. */
const AS_FILE = /^[A-Z -]+\r?\n(?!\s*[$<{.])/;
/** A login, a path or a query may be a secret, as in the address of a webhook. A host is none. */
const BARE_ADDRESS = /^[a-z][a-z0-9+]*:\/\/[a-z0-9.-]+(?::\d{1,5})?\/?$/;

/**
 * Refuses unencrypted Secrets that `plainSecrets` does not name, unless they hold only addresses.
 * Warns about entries of `plainSecrets` that match no Secret.
 */
export function checkPlainSecrets(
  files: readonly ObjectFile[],
  { plainSecrets: allowed, where, policy }: Pick<BundleSource, "plainSecrets" | "where" | "policy">,
  alreadyRefused: ReadonlySet<ObjectFile>,
): { faults: AppError[]; warnings: string[] } {
  const secrets = files.filter(isPlainSecret).flatMap((file) => {
    const sealed = keysWithVariables(file.object, policy.secretVariables ?? []);
    const keys = Object.keys({ ...objectAt(file.object, "data"), ...objectAt(file.object, "stringData") });
    if (sealed.length > 0 && keys.every((key) => sealed.includes(key))) return [];
    const plainKeys = keys.filter((key) => !sealed.includes(key) && !hasOnlyAddresses(file.object, key));
    const isHarmless = keys.length > 0 && plainKeys.length === 0;
    return [{ file, names: namesOf(file), isHarmless, plainKeys: sealed.length === 0 ? null : plainKeys }];
  });
  const refused = secrets.filter(
    ({ file, isHarmless }) => !isHarmless && !mayBePublic(file, allowed) && !alreadyRefused.has(file),
  );
  const fix =
    "name its values under secretVariables, encrypt it with `sops` and list its file under secrets, use a SealedSecret or an ExternalSecret, or allow it under plainSecrets";
  const faults = refused.map(({ file, names, plainKeys }) => {
    const where = locationIn(file, "");
    if (plainKeys !== null) {
      return new AppError("unsupported", `anyone can read these values of the Secret: ${plainKeys.join(", ")}`, {
        where,
        fix: `use secret variables for them, too; if they are not secret, add \`plainSecrets: [${names[0]}]\``,
      });
    }
    return new AppError("unsupported", "the Secret is not encrypted, and anyone can read a bundle", { where, fix });
  });
  const unused = allowed.flatMap((name, index) =>
    secrets.some(({ names }) => names.includes(name))
      ? []
      : [
          `${where(`/plainSecrets/${index}`)}: no unencrypted Secret has the name ${name}, so correct or remove this name`,
        ],
  );
  return { faults, warnings: unused };
}

/** Returns true if the value is an address without a login, or JSON that has only such values. */
function hasOnlyAddresses(secret: KubeObject, key: string): boolean {
  const encoded = objectAt(secret, "data")[key];
  const written = objectAt(secret, "stringData")[key];
  const texts = [typeof encoded === "string" ? Buffer.from(encoded, "base64").toString() : encoded, written];
  return texts.every((text) => text === undefined || (typeof text === "string" && isAddresses(jsonOrText(text))));
}

function isAddresses(value: unknown): boolean {
  if (typeof value === "string") return BARE_ADDRESS.test(value.trim());
  const items = typeof value === "object" && value !== null ? Object.values(value) : [];
  return items.length > 0 && items.every(isAddresses);
}

function jsonOrText(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}

export function keysInConfigMaps(files: readonly ObjectFile[]): Harm[] {
  return files
    .filter(({ object }) => object.kind === "ConfigMap")
    .flatMap(({ object, where }) =>
      Object.entries(objectAt(object, "data")).flatMap(([key, text]) =>
        privateKeysIn(String(text)).map(
          (found): Harm => ({
            kind: "private-key",
            subject: `${subjectOf(object)}/${key}`,
            details: found.replaceAll(/\s/g, ""),
            message: "a private key in a ConfigMap is not protected, and anyone can read a bundle",
            fix: "put it into a Secret, as a secret variable",
            where: where(`/data/${key}`),
          }),
        ),
      ),
    );
}

/** The header alone is no secret, and a script may search for it. */
function privateKeysIn(text: string): string[] {
  const beginsLine = (index: number): boolean => text.slice(text.lastIndexOf("\n", index) + 1, index).trim() === "";
  return [...text.matchAll(PEM_BLOCK)]
    .filter(({ 0: block, index }) => WITH_BASE64.test(block) || (beginsLine(index) && AS_FILE.test(block)))
    .map(([block]) => block);
}

/** Returns false for an unencrypted Secret that `plainSecrets` does not name. */
export function mayBePublic(file: ObjectFile, allowed: readonly string[]): boolean {
  return !isPlainSecret(file) || namesOf(file).some((name) => allowed.includes(name));
}

function isPlainSecret({ object }: ObjectFile): boolean {
  if (object.kind !== "Secret" || object.apiVersion !== "v1") return false;
  // A JSON patch of a Secret can only add data.
  if ("patch" in object) return !removesObject(object);
  return ["data", "stringData"].some((key) => object[key] !== undefined && !isEmptyMap(object[key]));
}

function isEmptyMap(value: unknown): boolean {
  return value === null || (isJsonObject(value) && Object.keys(value).length === 0);
}

function namesOf({ object }: ObjectFile): string[] {
  const { namespace, name } = refOf(object);
  return [`${namespace}/${name}`, name];
}
