import { join } from "node:path";
import { parsePrivateKey } from "../../shared/crypto/ssh-private-key.ts";
import { parsePublicKey } from "../../shared/crypto/ssh-public-key.ts";
import { AppError } from "../../shared/errors.ts";
import type { CliContext } from "../context.ts";
import { fleetFolder } from "../private-folder.ts";
import { readTextOrEmpty } from "./signed-files.ts";

/** Maps the names in the root to public keys. */
type NamedKeys = Readonly<Record<string, string>>;

/** Returns the files of those keys that this user has in `keys/` of the fleet's private folder. */
export async function localKeys(env: CliContext["env"], fleet: string, keys: NamedKeys): Promise<string[]> {
  const folder = fleetFolder(env, fleet);
  if (folder === null) return [];
  const found: string[] = [];
  for (const [name, line] of Object.entries(keys)) {
    const file = join(folder, "keys", name);
    const text = await readTextOrEmpty(file);
    if (text !== "" && !isOtherKey(text, line)) found.push(file);
  }
  return found;
}

/** Returns the key of `--key`, or else the local keys. Throws `usage` if there is none. */
export async function signingKeys(
  { env, path }: Pick<CliContext, "env" | "path">,
  { key }: { key?: string | undefined },
  fleet: string,
  keys: NamedKeys,
): Promise<string[]> {
  if (key !== undefined) return [path(key)];
  const found = await localKeys(env, fleet, keys);
  if (found.length > 0) return found;
  const folder = fleetFolder(env, fleet);
  const names = Object.keys(keys).join(" or ");
  throw new AppError(
    "usage",
    names === "" ? "the root names no key for this document" : `this needs the key ${names}`,
    {
      ...(folder !== null && { where: join(folder, "keys") }),
      fix: "name the file of the key with --key",
    },
  );
}

/**
 * Detects a file that holds another key, such as one that a later root has replaced. A key with a
 * passphrase or in ssh-agent is only checked when it signs.
 */
function isOtherKey(text: string, line: string): boolean {
  try {
    return parsePrivateKey(text).public.spki !== parsePublicKey(line).spki;
  } catch (error) {
    if (error instanceof AppError) return false;
    throw error;
  }
}
