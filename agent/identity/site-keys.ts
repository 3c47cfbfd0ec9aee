import { existsSync, readFileSync } from "node:fs";
import {
  type AgeIdentity,
  formatAgeIdentity,
  generateAgeIdentity,
  parseAgeIdentity,
} from "../../shared/crypto/age-key.ts";
import { formatEd25519, generateEd25519, parsePrivateKey } from "../../shared/crypto/ssh-private-key.ts";
import { formatPublicKey, type PrivateKey } from "../../shared/crypto/ssh-public-key.ts";
import { AppError, formatError } from "../../shared/errors.ts";
import { writeDurably } from "../../shared/files/write-durably.ts";
import type { Clock, Journal, Log } from "../../shared/ports.ts";
import { sleep } from "../../shared/process/sleep.ts";
import type { BackupReading, BackupStorage, SiteBackup } from "./site-backup.ts";

const RETRY_MS = 2_000;

export interface SiteKey {
  /** The public key, as an OpenSSH line or an age recipient. */
  publicLine: string;
  /** The content of the key file. */
  privateText: string;
  origin: "disk" | "cluster" | "made";
}

/** Signs the messages of the site. */
export type ReportKey = SiteKey & { key: PrivateKey };
/** Decrypts the keys of the groups that the site belongs to. */
export type BoxKey = SiteKey & { identity: AgeIdentity };

interface SiteKeyKind<K> {
  name: string;
  /** The name of the log field for the public key. */
  logField: "reportKey" | "box";
  fromBackup(backup: SiteBackup): string | null;
  generate(): string;
  /** Throws if the text is not a key of this kind. */
  parse(text: string): K & { publicLine: string };
}

interface SiteKeyDeps {
  clock: Clock;
  journal: Journal;
  log: Log;
}

export const REPORT_KEY: SiteKeyKind<{ key: PrivateKey }> = {
  name: "report key",
  logField: "reportKey",
  fromBackup: ({ reportKey }) => reportKey,
  generate: () => formatEd25519(generateEd25519(), "skerry report key"),
  parse: (text) => {
    const key = parsePrivateKey(text);
    return { key, publicLine: formatPublicKey(key.public) };
  },
};

export const BOX_KEY: SiteKeyKind<{ identity: AgeIdentity }> = {
  name: "box key",
  logField: "box",
  fromBackup: ({ boxKey }) => boxKey,
  generate: () => formatAgeIdentity(generateAgeIdentity()),
  parse: (text) => {
    const identity = parseAgeIdentity(text);
    return { identity, publicLine: identity.recipient };
  },
};

/**
 * Reads a key from disk. If the disk has none, it restores the key from the backup in the cluster,
 * or else creates one. It waits until the backup can be read, because the site record names the old
 * key. Throws `config` if the file has an invalid key that the backup cannot replace.
 */
export async function openSiteKey<K>(
  kind: SiteKeyKind<K>,
  file: string,
  storage: Pick<BackupStorage, "read">,
  { clock, journal, log }: SiteKeyDeps,
): Promise<SiteKey & K> {
  const text = existsSync(file) ? readKeyText(kind, file) : "";
  try {
    return keyOf(kind, text, "disk");
  } catch (error) {
    if (text !== "") log.warn({ file, words: formatError(error) }, `the ${kind.name} on disk is damaged`);
  }
  const reading = await readBackup(kind.name, storage, clock, log);
  const backup = reading.found === "kept" || reading.found === "damaged" ? kind.fromBackup(reading.kept) : null;
  if (backup === null && text !== "") {
    throw new AppError("config", `the ${kind.name} of the site is damaged, and the cluster has no backup of it`, {
      where: file,
      fix: "restore the file from a copy; or delete it, and name the new key in the site record",
    });
  }
  const key = backup === null ? keyOf(kind, kind.generate(), "made") : keyOf(kind, backup, "cluster");
  journal("key.keep", "before");
  writeDurably(file, key.privateText);
  journal("key.keep", "after");
  const action = backup === null ? "created a new key; name it in the site record" : "restored a key from the cluster";
  log.info({ [kind.logField]: key.publicLine }, action);
  return key;
}

async function readBackup(
  keyName: string,
  storage: Pick<BackupStorage, "read">,
  clock: Clock,
  log: Log,
): Promise<BackupReading> {
  for (;;) {
    try {
      return await storage.read();
    } catch (error) {
      log.warn({ words: formatError(error) }, `no ${keyName} on disk; waiting for the backup in the cluster`);
      await sleep(clock, RETRY_MS);
    }
  }
}

function keyOf<K>(kind: SiteKeyKind<K>, privateText: string, origin: SiteKey["origin"]): SiteKey & K {
  return { ...kind.parse(privateText), privateText, origin };
}

function readKeyText<K>(kind: SiteKeyKind<K>, file: string): string {
  try {
    return readFileSync(file, "utf8");
  } catch (cause) {
    throw new AppError("config", `cannot read the ${kind.name} of the site`, {
      where: file,
      cause,
      fix: "delete the file to restore the key from the cluster, or restore the file from a copy",
    });
  }
}
