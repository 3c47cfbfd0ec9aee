import { existsSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { freeDiskPercent, freeDiskSpace } from "../../../shared/files/free-disk-space.ts";
import { imagePath } from "../../../shared/images/image-layout.ts";
import { imageParts, readImageDocument } from "../../../shared/mirror/image-parts.ts";
import { MirrorFolder } from "../../../shared/mirror/mirror-folder.ts";
import { findManifest, listVersions } from "../../../shared/mirror/mirror-version.ts";
import { noJournal } from "../../../shared/ports.ts";
import { SerialQueue } from "../../../shared/process/serial-queue.ts";
import { mirrorPath, readIndex } from "../../../shared/source/mirror-layout.ts";
import type { Target } from "../../../shared/waves/plan.ts";

export type WantedVersion = Pick<Target, "bundle" | "version" | "digest">;

export interface MirrorFacts {
  /** Says why the last write has failed, or is null. */
  failure: string | null;
  /** Describes each version that a rollout needs, and that sites cannot download. */
  lacks: readonly string[];
  /** This is null if the system does not report the free space. */
  free: { bytes: number; percent: number } | null;
}

interface WatchOptions {
  folder: string;
  wanted(): readonly WantedVersion[];
  /** Is called with all unavailable versions whenever they differ from the last check. */
  onChange(unavailable: readonly WantedVersion[]): void;
}

/**
 * Finds the versions that sites cannot download. It reads the mirror as a site does, so the result
 * does not depend on the cause, and is also known while the fleet repository is unreachable.
 */
export class MirrorWatch {
  facts: Omit<MirrorFacts, "failure"> = { lacks: [], free: null };
  readonly #options: WatchOptions;
  readonly #checks = new SerialQueue();
  #digests = "";
  /** Holds, by digest, the files that the last check has read of each complete version. */
  #complete = new Map<string, SeenFiles>();

  constructor(options: WatchOptions) {
    this.#options = options;
  }

  check(): Promise<void> {
    return this.#checks.run(async () => {
      const { folder, wanted, onChange } = this.#options;
      const lacks = new Map<WantedVersion, string>();
      const complete = new Map<string, SeenFiles>();
      for (const [digest, version] of new Map(wanted().map((each) => [each.digest, each]))) {
        const known = this.#complete.get(digest);
        const files = known?.areUnchanged() ? known : new SeenFiles(folder);
        const lack = files === known ? null : await findLack(files, version).catch(() => nameOf(version));
        if (lack === null) complete.set(digest, files);
        else lacks.set(version, lack);
      }
      this.#complete = complete;
      this.facts = { lacks: [...lacks.values()], free: freeSpaceOf(folder) };
      const digests = [...lacks.keys()].map(({ digest }) => digest).join();
      if (digests !== this.#digests) onChange([...lacks.keys()]);
      this.#digests = digests;
    });
  }
}

/**
 * Notes the state of each file before it is read, so that a hub at rest need not read it again.
 * Damage that leaves no such trace is found by `MirrorGuard`, which deletes the file.
 */
class SeenFiles extends MirrorFolder {
  readonly #folder: string;
  readonly #states = new Map<string, string | null>();

  constructor(folder: string) {
    super(folder, noJournal);
    this.#folder = folder;
  }

  has(path: string): boolean {
    const file = join(this.#folder, path);
    if (!this.#states.has(file)) this.#states.set(file, stateOf(file));
    return this.#states.get(file) !== null;
  }

  override async read(path: string): Promise<Buffer | null> {
    return this.has(path) ? super.read(path) : null;
  }

  areUnchanged(): boolean {
    try {
      return [...this.#states].every(([file, state]) => stateOf(file) === state);
    } catch {
      return false;
    }
  }
}

function stateOf(file: string): string | null {
  const found = statSync(file, { throwIfNoEntry: false });
  return found === undefined ? null : `${found.ino} ${found.size} ${found.ctimeMs}`;
}

/** The folder of a new mirror does not exist yet. */
export function freeSpaceOf(folder: string): MirrorFacts["free"] {
  const existing = existsSync(folder) ? folder : dirname(folder);
  const [bytes, percent] = [freeDiskSpace(existing), freeDiskPercent(existing)];
  return bytes === null || percent === null ? null : { bytes, percent };
}

/** Describes the missing part of the version, or returns null if the version is complete. */
async function findLack(mirror: SeenFiles, wanted: WantedVersion): Promise<string | null> {
  const { bundle, version } = wanted;
  const manifest = (await isListed(mirror, wanted)) ? await findManifest(mirror, bundle, wanted) : null;
  if (manifest === null || !mirror.has(mirrorPath.allFiles(bundle, version))) return nameOf(wanted);
  // Sites pull an image from its registry if the mirror has nothing of it, but fail on half of it.
  for (const image of manifest.images) {
    const { blobs } = await imageParts([image.digest], (part) => readImageDocument(mirror, part));
    if (![...blobs].every((blob) => mirror.has(imagePath.blob(blob))))
      return `the image ${image.ref} of ${nameOf(wanted)} (upload it with \`skerry release --all\`)`;
  }
  return null;
}

/** Sites see a bundle's list of versions only from the entry on that the index names. */
async function isListed(mirror: MirrorFolder, { bundle, digest }: WantedVersion): Promise<boolean> {
  const index = await mirror.read(mirrorPath.index);
  const list = await listVersions(mirror, bundle);
  const newest = index === null ? undefined : readIndex(index).bundles[bundle]?.[0];
  const first = list.findIndex(({ version }) => version === newest);
  return first !== -1 && list.slice(first).some((entry) => entry.digest === digest);
}

function nameOf({ bundle, version }: WantedVersion): string {
  return `${bundle} ${version}`;
}
