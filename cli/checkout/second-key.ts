/** This file handles `--second-key`, for a delegation that needs two signatures. */
import { basename, join } from "node:path";
import type { Delegation, RootDocument } from "../../shared/contract/documents/root.ts";
import { dnsLabel } from "../../shared/contract/documents/schema-types.ts";
import { formatPublicKey, parsePublicKey } from "../../shared/crypto/ssh-public-key.ts";
import { parsePublicKeyFile } from "../../shared/crypto/ssh-public-key-file.ts";
import { AppError } from "../../shared/errors.ts";
import { readTextOrEmpty } from "../sign/signed-files.ts";
import { publicKeyOf } from "./own-keys.ts";

export interface SecondKey {
  /** This is the key's name in the root, or else the name of its file. */
  name: string;
  line: string;
}

/** Returns the path at which root.yaml finds a key that a command added. */
export function keyPath(name: string): string {
  return `keys/${name}.pub`;
}

/** `file` holds a private or a public key, and `folder` is the fleet repository. */
export async function readSecondKey(file: string, root: RootDocument, folder: string): Promise<SecondKey> {
  const refuse = (message: string, fix: string): AppError => new AppError("key", message, { where: file, fix });
  const key = await publicKeyOf(file);
  if (key === null) throw refuse("the key has a passphrase, and no .pub file", "write one with `ssh-keygen -y`");
  const line = formatPublicKey(key);
  const known = Object.keys(root.keys).filter((name) => parsePublicKey(root.keys[name] ?? "").spki === key.spki);
  if (known.some((name) => root.roles.assign.keys.includes(name))) {
    throw refuse("this is the key of the hub, which must not sign content", "name the key of a person");
  }
  if (known[0] !== undefined) return { name: known[0], line };
  const name = basename(file, ".pub")
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, "-");
  const committed = await readTextOrEmpty(join(folder, keyPath(name)));
  const isTaken =
    Object.hasOwn(root.keys, name) || (committed !== "" && parsePublicKeyFile(committed).spki !== key.spki);
  if (!isTaken && dnsLabel.safeParse(name).success) return { name, line };
  throw refuse(
    isTaken ? `the fleet has another key with the name ${name}` : `${name} cannot be the name of a key`,
    "copy the file to one with the name of its owner, such as bob.pub",
  );
}

/** Throws `threshold` if the delegation's only key is the same as the second key. */
export function withSecondKey(
  root: RootDocument,
  delegation: Delegation,
  { name, line }: SecondKey,
): { root: RootDocument; delegation: Delegation } {
  const keys = [...new Set([...delegation.keys, name])];
  if (keys.length >= delegation.threshold) {
    return { root: { ...root, keys: { [name]: line, ...root.keys } }, delegation: { ...delegation, keys } };
  }
  throw new AppError("threshold", `--second-key names the key ${name}, which is the first one`, {
    fix: "name another key",
  });
}
