/** This file writes the results of an import, and never replaces what a person has changed. */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import * as z from "zod/mini";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { textPattern } from "../../shared/documents/schema-types.ts";
import { AppError } from "../../shared/errors.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import type { Journal } from "../../shared/ports.ts";
import { readYamlWithLines } from "../../shared/yaml/read-yaml.ts";
import { STAGING_FOLDER } from "../build/staged-bundle.ts";
import { yamlText } from "../build/yaml-text.ts";
import { readBytesOrNull, readTextOrEmpty, writeJournaled } from "../sign/signed-files.ts";
import type { SecretSource } from "../sops/secret-sources.ts";
import type { Files } from "./convert/draft.ts";
import type { Owners } from "./convert/owners.ts";

/** Git ignores this folder. The dot keeps its name apart from those of the built bundles. */
const FOLDER = `${STAGING_FOLDER}/import.d`;
export const SECRETS_FILE = `${FOLDER}/secrets.yaml`;
export const DRAFTS_FOLDER = `${FOLDER}/drafts`;

/** Maps each file to the hash of what the last import has made for it. */
const hashesFile = z.record(
  textPattern("must be a file in bundles/ or rollouts/", /^(?:bundles|rollouts)\/(?!(?:.*\/)?\.\.\/)/),
  z.string(),
);

const OWNERS_FILE = `${FOLDER}/owners.json`;

/** Returns the objects of the bundles that earlier imports have written, if these still exist. */
export async function readOwners(fleet: string): Promise<Owners> {
  const bundles = await listFolder(join(fleet, "bundles"));
  const owners: Owners = new Map(JSON.parse((await readTextOrEmpty(join(fleet, OWNERS_FILE))) || "[]"));
  return new Map([...owners].filter(([, { bundle }]) => bundles.includes(bundle)));
}

export class Output {
  readonly #fleet: string;
  readonly #journal: Journal;
  /** A null value deletes the file or folder. */
  readonly #changes = new Map<string, string | Uint8Array | null>([[`${STAGING_FOLDER}/.gitignore`, "*\n"]]);

  constructor(fleet: string, journal: Journal) {
    this.#fleet = fleet;
    this.#journal = journal;
  }

  /** Throws `busy` if both a person and the old repository have changed the same file. */
  async addBundle(name: string, files: Files): Promise<void> {
    const record = `${FOLDER}/written/${name}.yaml`;
    const before = readYamlWithLines(
      (await readTextOrEmpty(join(this.#fleet, record))) || "{}",
      record,
      hashesFile,
    ).value;
    const changes = new Map<string, string | Uint8Array | null>();
    const conflicts: string[] = [];
    for (const path of new Set([...files.keys(), ...Object.keys(before)])) {
      const [present, next] = [await readBytesOrNull(join(this.#fleet, path)), files.get(path) ?? null];
      const isDeleted = present === null && (await this.#isGone(name, path));
      if (hashOf(present) === hashOf(next) || (before[path] === hashOf(next) && !isDeleted)) continue;
      if (isDeleted || hashOf(present) === before[path]) changes.set(path, next);
      // A release adds the images to the lock, and also locks a chart's new version.
      else if (path !== `bundles/${name}/lock.yaml`) conflicts.push(path);
    }
    if (conflicts.length > 0) {
      const message = `the fleet repository has its own version of ${conflicts.join(", ")}`;
      throw new AppError("busy", message, {
        where: `bundles/${name}`,
        fix: "take what you need from the draft, or delete the bundle and its rollout file",
      });
    }
    for (const [path, content] of changes) this.#changes.set(path, content);
    // The hashes come last, so that an interrupted import can be run again.
    this.#changes.set(
      record,
      yamlText(Object.fromEntries([...files].map(([path, content]) => [path, hashOf(content)]))),
    );
  }

  /** A single manifest that a person has deleted stays deleted, but a whole bundle comes back. */
  async #isGone(name: string, path: string): Promise<boolean> {
    return (
      path.startsWith("rollouts/") || !(await listFolder(join(this.#fleet, "bundles", name))).includes("bundle.yaml")
    );
  }

  setDraft(name: string, files: Files): void {
    this.#changes.set(`${DRAFTS_FOLDER}/${name}`, null);
    for (const [path, content] of files) this.#changes.set(`${DRAFTS_FOLDER}/${name}/${path}`, content);
  }

  /** Lists only the bundles of this import, so that no value is set back after a rotation. */
  setSecrets(bundles: Record<string, Record<string, SecretSource>>): void {
    this.#changes.set(
      SECRETS_FILE,
      Object.keys(bundles).length === 0 ? null : yamlText({ kind: "SecretSources/v1", bundles }),
    );
  }

  setOwners(owners: Owners): void {
    this.#changes.set(OWNERS_FILE, JSON.stringify([...owners]));
  }

  async write(): Promise<void> {
    for (const [path, content] of this.#changes) {
      if (content !== null) await writeJournaled(join(this.#fleet, path), content, this.#journal);
      else await rm(join(this.#fleet, path), { recursive: true, force: true });
    }
  }
}

function hashOf(content: string | Uint8Array | null): string | undefined {
  return content === null ? undefined : `sha256-${sha256Hex(content)}`;
}
