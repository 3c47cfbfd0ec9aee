/** The age key with which an operator decrypts `sealed/values.json`. */
import { mkdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import {
  type AgeIdentity,
  formatAgeIdentity,
  generateAgeIdentity,
  parseAgeIdentity,
} from "../../shared/crypto/age-key.ts";
import { AppError } from "../../shared/errors.ts";
import { syncFolderOf } from "../../shared/files/sync-folder.ts";
import type { CliContext } from "../context.ts";
import { withDetails } from "../error-details.ts";
import { gitTextOrNull } from "../git/run-git.ts";
import { fleetFolder } from "../private-folder.ts";
import { readTextOrEmpty, writeWhole } from "../sign/signed-files.ts";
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
  const file = keyFileOf(context, fleet);
  const present = await readKey(file);
  const key = present ?? generateAgeIdentity();
  if (present !== null || dryRun) return key;
  await mkdir(dirname(file), { recursive: true, mode: 0o700 });
  context.journal("build.write", "before");
  await writeWhole(file, formatAgeIdentity(key), 0o600);
  syncFolderOf(file);
  context.journal("build.write", "after");
  context.print(`created your key ${file}: back it up, no other key opens the values`);
  return key;
}

/** Throws `key` unless the user is one of the readers. */
export async function requireReaderKey(context: CliContext, { fleet, readers }: ValuesFile): Promise<AgeIdentity> {
  const where = keyFileOf(context, fleet);
  const key = await readKey(where);
  if (key !== null && Object.values(readers).includes(key.recipient)) return key;
  throw new AppError(
    "key",
    `this needs the values of secrets, which only ${Object.keys(readers).join(" or ")} can read`,
    {
      where,
      fix: "restore your key from its backup, or ask for access: `skerry secret key` shows how",
    },
  );
}

/** The address that Git knows of the user. */
export async function ownName(folder: string): Promise<string> {
  const email = (await gitTextOrNull(folder, ["config", "user.email"])) ?? "";
  return readerName.safeParse(email).success ? email : "operator";
}
