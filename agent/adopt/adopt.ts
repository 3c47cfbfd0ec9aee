import { bundleManifest } from "../../shared/documents/bundle-manifest.ts";
import { compareVersionOrder } from "../../shared/documents/schema-types.ts";
import { formatError } from "../../shared/errors.ts";
import type { Source } from "../../shared/source/source.ts";
import type { AgentStore, BundleState, Refusal, StoredVersion, VersionMarks } from "../store/store.ts";
import type { AdoptAnswer, AdoptRequest } from "./request-files.ts";

export interface AdoptDeps {
  store: AgentStore;
  isNamedByRecord(bundle: string): boolean;
  /** Returns the term and the number of the current assignment set. */
  assignmentNumber(): readonly [number, number] | null;
  openSource(folder: string): Source;
  pullOnce(source: Source): Promise<void>;
  /**
   * Copies the images that the source has. Returns the names of the nodes that will not get them.
   */
  copyImages(source: Source, images: readonly string[]): Promise<string[]>;
  /** Returns who holds this site and why, or null if the site is not held. */
  holdMessage(): string | null;
}

/**
 * Pulls the versions in a folder, and adopts those that are newer than the committed versions. An
 * adoption lasts until the hub sends another assignment set. The answer lists all problems. Throws
 * `storage`.
 */
export async function adopt({ id, folder }: AdoptRequest, deps: AdoptDeps): Promise<AdoptAnswer> {
  const { store } = deps;
  const source = deps.openSource(folder);
  let choices: AdoptionChoice[];
  let nodesWithoutImages: string[];
  try {
    forgetSource(store, source);
    await deps.pullOnce(source);
    const offered = await digestsIn(source, deps);
    const versions = store
      .versions()
      .filter(({ bundle, digest }) => deps.isNamedByRecord(bundle) && offered.has(digest));
    choices = chooseAdoptions(versions, store.bundleStates(), store.versionMarks());
    nodesWithoutImages = await deps.copyImages(
      source,
      choices.flatMap(({ digest, take }) => (take ? imagesOf(store, digest) : [])),
    );
  } catch (error) {
    return { id, failed: true, lines: [formatError(error)] };
  } finally {
    await source.close();
  }
  const against = deps.assignmentNumber();
  store.transaction("adopt.keep", () => {
    for (const { bundle, digest, take } of choices) if (take) store.saveAdoption(bundle, { digest, id, against });
  });
  const lines = choices.map(({ bundle, version, take }) =>
    take ? `${bundle} ${version}: adopted` : `${bundle} ${version}: not newer than the version of this site`,
  );
  for (const node of nodesWithoutImages) {
    const fix = "add --images to `sudo skerry-agent install` at that node, and adopt again";
    lines.push(`warning: node ${node} needs a registry, because it does not use the images in the folder; ${fix}`);
  }
  const held = deps.holdMessage();
  if (held !== null && lines.length > 0) lines.push(`this site is held, new versions start after its release: ${held}`);
  const refusals = refusalsOf(store, source);
  lines.push(...refusals.map(({ bundle, code, words }) => `refused: ${bundle} ${code}: ${words}`));
  if (lines.length === 0) lines.push("the folder has no bundle for this site");
  return { id, failed: refusals.length > 0, lines };
}

/** The site has already verified this version, so its manifest is only parsed here. */
function imagesOf(store: AgentStore, version: string): string[] {
  const document = store.manifest(version);
  if (document === null) return [];
  const { images } = bundleManifest.parse(JSON.parse(Buffer.from(document.body).toString()));
  return images.map(({ ref, digest }) => `${ref}@${digest}`);
}

/** Since the last request, another USB drive or a repaired copy may have appeared at this path. */
function forgetSource(store: AgentStore, source: Source): void {
  store.saveProcessedRefs(source.address, new Map());
  for (const { bundle, id } of refusalsOf(store, source)) store.deleteRefusal(bundle, id);
}

function refusalsOf(store: AgentStore, { address }: Source): Refusal[] {
  return store.refusals().filter(({ id }) => id.startsWith(`${address} `));
}

/**
 * Only versions in the folder may be adopted. The site's disk has other versions too, such as
 * versions that failed or that wait for their wave.
 */
async function digestsIn(source: Source, { isNamedByRecord }: AdoptDeps): Promise<Set<string>> {
  const digests = new Set<string>();
  for (const [ref, head] of await source.heads()) {
    if (!ref.startsWith("bundles/") || !isNamedByRecord(ref.slice("bundles/".length))) continue;
    // In a mirror, the id of a version is its digest.
    for (const { id } of await source.versions(head)) digests.add(id);
  }
  return digests;
}

interface AdoptionChoice {
  bundle: string;
  version: string;
  digest: string;
  /** This is false if the site runs this version, or has committed it or a newer version. */
  take: boolean;
}

/** Chooses the newest version of each bundle. */
export function chooseAdoptions(
  versions: readonly StoredVersion[],
  states: readonly BundleState[],
  marks: ReadonlyMap<string, VersionMarks>,
): AdoptionChoice[] {
  const newest = new Map<string, StoredVersion>();
  for (const version of versions) {
    const before = newest.get(version.bundle);
    const isNewer = before === undefined || compareVersionOrder(version.pair, before.pair) > 0;
    if (isNewer) newest.set(version.bundle, version);
  }
  return [...newest.values()].map(({ bundle, version, digest, pair }) => {
    const isRunning = states.some((state) => state.bundle === bundle && state.running.digest === digest);
    const committed = marks.get(bundle)?.pair;
    const isNewer = committed === undefined || compareVersionOrder(pair, committed) > 0;
    return { bundle, version, digest, take: !isRunning && isNewer };
  });
}
