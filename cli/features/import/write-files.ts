/** This file writes the results of an import, and never replaces what a person has changed. */

import { existsSync, readFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import * as z from "zod/mini";
import { textPattern } from "../../../shared/contract/documents/schema-types.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { AppError } from "../../../shared/errors.ts";
import { listFolder } from "../../../shared/files/list-folder.ts";
import type { Journal } from "../../../shared/ports.ts";
import { readYamlWithLines } from "../../../shared/yaml/read-yaml.ts";
import { STAGING_FOLDER } from "../../build/staged-bundle.ts";
import { yamlText } from "../../build/yaml-text.ts";
import { relativePath } from "../../relative-path.ts";
import { schemaComment } from "../../sign/editor-schemas.ts";
import { readBytesOrNull, readTextOrEmpty, writeJournaled } from "../../sign/signed-files.ts";
import { cached } from "./cached.ts";
import type { Files } from "./convert/draft.ts";
import type { Owners } from "./convert/owners.ts";
import { finding } from "./findings.ts";
import { pathOf } from "./old/files.ts";
import { clustersOutside, type FleetLayout, type OldRepository } from "./old/repository.ts";

/** Git ignores this folder. The dot keeps its name apart from those of the built bundles. */
const FOLDER = `${STAGING_FOLDER}/import.d`;
export const SECRETS_FILE = `${FOLDER}/secrets.yaml`;
export const SITES_FILE = `${FOLDER}/sites.csv`;
export const DRAFTS_FOLDER = `${FOLDER}/drafts`;

/** Maps each file to the hash of what the last import has made for it. */
const hashesFile = z.record(
  textPattern("must be a file in bundles/ or rollouts/", /^(?:bundles|rollouts)\/(?!(?:.*\/)?\.\.\/)/),
  z.string(),
);

const OWN_FILE = /^(?:bundles|rollouts)\//;
/** Bundles share their bases, so these have a common record, and no import deletes them. */
const BASES_FILE = `${FOLDER}/bases.json`;
/** A bundle without this line keeps the layout of the imports before 0.11.0. */
const ORIGIN_COMMENT = "## Imported from Flux or Argo CD. Keep this line as long as you repeat `skerry import`.\n";

type BaseRecords = Record<string, { hash: string | undefined; source: string }>;

async function readBases(fleet: string): Promise<BaseRecords> {
  return JSON.parse((await readTextOrEmpty(join(fleet, BASES_FILE))) || "{}");
}

/** `address` identifies the old repository. A login in it may change, and is not stored. */
export async function readLayout(fleet: string, address: string): Promise<FleetLayout> {
  const flat = new Set<string>();
  const rollouts = new Map<string, string>();
  for (const name of await listFolder(join(fleet, "bundles"))) {
    const text = await readTextOrEmpty(join(fleet, "bundles", name, "bundle.yaml"));
    if (text !== "" && !text.includes(ORIGIN_COMMENT.trim())) flat.add(name);
  }
  for (const file of (await listFolder(join(fleet, "rollouts"))).filter((each) => each.endsWith(".yaml"))) {
    const text = await readTextOrEmpty(join(fleet, "rollouts", file));
    rollouts.set(file.replace(/\.yaml$/, ""), /^bundle: *"?([\w-]+)/m.exec(text)?.[1] ?? "");
  }
  const [bases, source] = [await readBases(fleet), sha256Hex(address.replace(/\/\/[^/]*@/, "//"))];
  const isFree = (path: string, content?: Buffer): boolean => {
    if (!existsSync(join(fleet, path)) || bases[path]?.source === source) return true;
    return content === undefined ? !(path in bases) : content.equals(readFileSync(join(fleet, path)));
  };
  return { flat, rollouts, source, isFree };
}

const OWNERS_FILE = `${FOLDER}/owners.json`;

/** Returns the objects of the existing bundles that earlier imports have written, by cluster. */
export async function readOwners(fleet: string): Promise<Map<string, Owners>> {
  const bundles = await listFolder(join(fleet, "bundles"));
  const owners = new Map<string, Owners>();
  for (const [name, owner, cluster = ""] of JSON.parse((await readTextOrEmpty(join(fleet, OWNERS_FILE))) || "[]")) {
    if (bundles.includes(owner.bundle)) cached(owners, cluster, () => new Map()).set(name, owner);
  }
  return owners;
}

export class Output {
  readonly #fleet: string;
  readonly #journal: Journal;
  /** A null value deletes the file or folder. */
  readonly #changes = new Map<string, string | Uint8Array | null>([[`${STAGING_FOLDER}/.gitignore`, "*\n"]]);
  /** Holds the hashes of the bases that this import has made. */
  readonly #newBases: BaseRecords = {};

  constructor(fleet: string, journal: Journal) {
    this.#fleet = fleet;
    this.#journal = journal;
  }

  /**
   * Throws `busy` if both a person and the old repository have changed the same file, or if the
   * bundle was imported for other clusters. Returns a note if it replaces files from elsewhere.
   */
  async addBundle(name: string, converted: Files, old: OldRepository): Promise<AppError[]> {
    const record = `${FOLDER}/written/${name}.yaml`;
    const before = readYamlWithLines(
      (await readTextOrEmpty(join(this.#fleet, record))) || "{}",
      record,
      hashesFile,
    ).value;
    const bases = await readBases(this.#fleet);
    const files = this.#withComments(name, converted, before, old.fleet.flat.has(name));
    const changes = new Map<string, string | Uint8Array | null>();
    const conflicts: string[] = [];
    for (const path of new Set([...files.keys(), ...Object.keys(before)])) {
      const [present, next] = [await readBytesOrNull(join(this.#fleet, path)), files.get(path) ?? null];
      const isDeleted = present === null && (await this.#isGone(name, path));
      const written = before[path] ?? bases[path]?.hash;
      if (hashOf(present) === hashOf(next) || (written === hashOf(next) && !isDeleted)) continue;
      if (isDeleted || hashOf(present) === written) changes.set(path, next);
      // A release adds the images to the lock, and also locks a chart's new version.
      else if (path !== `bundles/${name}/lock.yaml`) conflicts.push(path);
    }
    if (conflicts.length > 0) {
      const message = `the fleet repository has its own version of ${conflicts.join(", ")}`;
      throw new AppError("busy", message, {
        where: `bundles/${name}`,
        fix: "take what you need from the draft, or delete the bundle's folder and these files",
      });
    }
    const notes = changes.size === 0 ? [] : await this.#setOrigin(name, old);
    for (const [path, content] of changes) this.#changes.set(path, content);
    // The hashes come last, so that an interrupted import can be run again.
    const hashes = [...files].map(([path, content]) => [path, hashOf(content)] as const);
    this.#changes.set(record, yamlText(Object.fromEntries(hashes.filter(([path]) => OWN_FILE.test(path)))));
    for (const [path, hash] of hashes)
      if (!OWN_FILE.test(path)) this.#newBases[path] = { hash, source: old.fleet.source };
    return notes;
  }

  /** The line for editors alone must not make a file differ from that of an earlier import. */
  #withComments(name: string, files: Files, before: Readonly<Record<string, string>>, isFlat: boolean): Files {
    const path = `bundles/${name}/bundle.yaml`;
    const text = (isFlat ? "" : ORIGIN_COMMENT) + files.get(path);
    const schema = before[path] === hashOf(text) ? "" : schemaComment(this.#fleet, `bundles/${name}`, "bundle");
    return new Map(files).set(path, schema + text);
  }

  /** Records the folder that a changed bundle comes from, and compares it with the earlier one. */
  async #setOrigin(name: string, old: OldRepository): Promise<AppError[]> {
    const file = `${FOLDER}/written/${name}.origin`;
    const [before, origin] = [await readTextOrEmpty(join(this.#fleet, file)), join(old.checkout, old.entry)];
    const isUpdate = before === origin || (before === "" && old.clusterFolders.size === 0);
    const replaces = !isUpdate && !(await this.#isGone(name, `bundles/${name}/bundle.yaml`));
    const earlier = before && pathOf(relativePath(old.checkout, before));
    const from = earlier === "." ? "the whole repository" : earlier || "a folder that it did not record";
    const message = `an earlier import wrote this bundle from ${from}`;
    const unread = clustersOutside(old, earlier);
    if (replaces && clustersOutside(old, old.entry).some((folder) => !unread.includes(folder))) {
      throw new AppError("busy", `${message}, and its sites would get the content of ${old.entry} instead`, {
        where: `bundles/${name}`,
        fix: "import a folder that has all these clusters, or delete the bundle and its rollout file",
      });
    }
    this.#changes.set(file, origin);
    const place = { file: `bundles/${name}/bundle.yaml`, line: 1 };
    return replaces
      ? [finding(place, `${message}, and this import has replaced it`, "read the changes before you release")]
      : [];
  }

  /** A single manifest that a person has deleted stays deleted, but a whole bundle comes back. */
  async #isGone(name: string, path: string): Promise<boolean> {
    return (
      !path.startsWith("bundles/") || !(await listFolder(join(this.#fleet, "bundles", name))).includes("bundle.yaml")
    );
  }

  setDraft(name: string, files: Files): void {
    this.#changes.set(`${DRAFTS_FOLDER}/${name}`, null);
    for (const [path, content] of files) this.#changes.set(`${DRAFTS_FOLDER}/${name}/${path}`, content);
  }

  /** Lists only the bundles of this import, so that no value is set back after a rotation. */
  setSecrets(sources: object | null): void {
    this.#changes.set(SECRETS_FILE, sources && yamlText({ kind: "SecretSources/v1", ...sources }));
  }

  setSites(csv: string): void {
    this.#changes.set(SITES_FILE, csv);
  }

  setOwners(owners: ReadonlyMap<string, Owners>): void {
    const entries = [...owners].flatMap(([cluster, own]) => [...own].map((entry) => [...entry, cluster]));
    this.#changes.set(OWNERS_FILE, JSON.stringify(entries));
  }

  async write(): Promise<void> {
    this.#changes.set(BASES_FILE, JSON.stringify({ ...(await readBases(this.#fleet)), ...this.#newBases }));
    for (const [path, content] of this.#changes) {
      if (content !== null) await writeJournaled(join(this.#fleet, path), content, this.#journal);
      else await rm(join(this.#fleet, path), { recursive: true, force: true });
    }
  }
}

function hashOf(content: string | Uint8Array | null): string | undefined {
  return content === null ? undefined : `sha256-${sha256Hex(content)}`;
}
