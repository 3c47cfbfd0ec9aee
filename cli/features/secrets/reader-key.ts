/** This file manages the age key with which an operator decrypts `sealed/values.json`. */
import { mkdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import {
  type AgeIdentity,
  formatAgeIdentity,
  generateAgeIdentity,
  parseAgeIdentity,
} from "../../../shared/crypto/age-key.ts";
import { AppError } from "../../../shared/errors.ts";
import { listFolder } from "../../../shared/files/list-folder.ts";
import { syncFolderOf } from "../../../shared/files/sync-folder.ts";
import type { CliContext } from "../../context.ts";
import { withDetails } from "../../error-details.ts";
import { gitTextOrNull } from "../../git/run-git.ts";
import { fleetFolder } from "../../private-folder.ts";
import { readTextOrEmpty, writeWhole } from "../../sign/signed-files.ts";
import { readerName, type ValuesFile } from "./values-file.ts";

export function keyFileOf({ env }: CliContext, fleet: string): string {
  const folder = fleetFolder(env, fleet);
  if (folder !== null) return join(folder, "keys", "secrets.age");
  throw new AppError("config", "there is no folder for your key of the secrets", {
    fix: "set HOME or XDG_CONFIG_HOME",
  });
}

async function readKey(where: string): Promise<AgeIdentity | null> {
  const text = await readTextOrEmpty(where);
  try {
    return text === "" ? null : parseAgeIdentity(text);
  } catch (error) {
    throw withDetails(error, { where, fix: "restore the file from your backup" });
  }
}

/** A dry run does not store a new key. */
export async function readOrCreateKey(context: CliContext, fleet: string, dryRun = false): Promise<AgeIdentity> {
  const present = await readKey(keyFileOf(context, fleet));
  const key = present ?? generateAgeIdentity();
  if (present === null && !dryRun) await storeKey(context, fleet, key);
  return key;
}

/**
 * The previous key is kept in another file, because only that key decrypts the values in the Git
 * history.
 */
export async function storeKey(context: CliContext, fleet: string, key: AgeIdentity): Promise<void> {
  const file = keyFileOf(context, fleet);
  const before = await readKey(file);
  await mkdir(dirname(file), { recursive: true, mode: 0o700 });
  context.journal("build.write", "before");
  if (before !== null) {
    await writeWhole(`${file}.${before.recipient.slice(-8)}.old`, formatAgeIdentity(before), 0o600);
    syncFolderOf(file);
  }
  await writeWhole(file, formatAgeIdentity(key), 0o600);
  syncFolderOf(file);
  context.journal("build.write", "after");
  context.print(`created your key ${file}: back it up, no other key opens the values`);
}

/** Returns the user's key, and the keys that it has replaced. */
export async function ownKeys(context: CliContext, fleet: string): Promise<AgeIdentity[]> {
  const file = keyFileOf(context, fleet);
  const former = (await listFolder(dirname(file))).filter((name) => /^secrets\.age\.\w+\.old$/.test(name));
  const keys = await Promise.all([file, ...former.map((name) => join(dirname(file), name))].map(readKey));
  return keys.filter((key) => key !== null);
}

/** Returns the reader's name, or undefined if none of the keys belongs to a reader. */
export function readerOf({ readers }: ValuesFile, keys: readonly AgeIdentity[]): string | undefined {
  return Object.entries(readers).find(([, line]) => keys.some(({ recipient }) => recipient === line))?.[0];
}

/** Throws `key` unless the user is one of the readers. */
export async function requireReaderKeys(context: CliContext, file: ValuesFile): Promise<AgeIdentity[]> {
  const keys = await ownKeys(context, file.fleet);
  if (readerOf(file, keys) !== undefined) return keys;
  const readers = Object.keys(file.readers).join(" or ");
  throw new AppError("key", `this needs the values of secrets, which only ${readers} can read`, {
    where: keyFileOf(context, file.fleet),
    fix: "restore your key from its backup, or ask for access: `skerry secret key` shows how",
  });
}

/** Returns the user's email address from the Git configuration, or else `operator`. */
export async function ownName(folder: string): Promise<string> {
  const email = (await gitTextOrNull(folder, ["config", "user.email"])) ?? "";
  return readerName.safeParse(email).success ? email : "operator";
}
