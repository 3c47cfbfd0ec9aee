import { AppError } from "../../../shared/errors.ts";
import { isJsonObject, objectAt, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { removesObject } from "../../../shared/render/overlays.ts";
import { keysWithVariables } from "../../../shared/render/secret-variables.ts";
import type { BundleSource } from "../bundle-source.ts";
import { locationIn, type ObjectFile } from "../content/manifests.ts";
import { type Harm, subjectOf } from "../harms.ts";

const PRIVATE_KEY = /-----BEGIN [A-Z ]*PRIVATE KEY-----/;

/**
 * Refuses unencrypted Secrets that `plainSecrets` does not name. Warns about entries of
 * `plainSecrets` that match no Secret.
 */
export function checkPlainSecrets(
  files: readonly ObjectFile[],
  { plainSecrets: allowed, where, policy }: Pick<BundleSource, "plainSecrets" | "where" | "policy">,
  alreadyRefused: ReadonlySet<ObjectFile>,
): { faults: AppError[]; warnings: string[] } {
  const secrets = files.filter(isPlainSecret).flatMap((file) => {
    const sealed = keysWithVariables(file.object, policy.secretVariables ?? []);
    const keys = Object.keys({ ...objectAt(file.object, "data"), ...objectAt(file.object, "stringData") });
    const plainKeys = sealed.length === 0 ? null : keys.filter((key) => !sealed.includes(key));
    return plainKeys?.length === 0 ? [] : [{ file, names: namesOf(file), plainKeys }];
  });
  const refused = secrets.filter(({ file }) => !mayBePublic(file, allowed) && !alreadyRefused.has(file));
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
      : [`${where(`/plainSecrets/${index}`)}: no unencrypted Secret has the name ${name}`],
  );
  return { faults, warnings: unused };
}

export function keysInConfigMaps(files: readonly ObjectFile[]): Harm[] {
  return files.flatMap((file): Harm[] => {
    const key = file.object.kind === "ConfigMap" ? privateKeyIn(file) : undefined;
    if (key === undefined) return [];
    return [
      {
        kind: "private-key",
        subject: `${subjectOf(file.object)}/${key}`,
        message: "a private key in a ConfigMap is not protected, and anyone can read a bundle",
        fix: "put it into a Secret, as a secret variable",
        where: file.where(`/data/${key}`),
      },
    ];
  });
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

function privateKeyIn({ object }: ObjectFile): string | undefined {
  return Object.entries(objectAt(object, "data")).find(
    ([, value]) => typeof value === "string" && PRIVATE_KEY.test(value),
  )?.[0];
}
