import { existsSync } from "node:fs";
import { join } from "node:path";
import { compareVersionOrder, matchesAnyPattern } from "../../../shared/contract/documents/schema-types.ts";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import { ASSIGN_MAX_BYTES } from "../../../shared/contract/messages/assignment.ts";
import { DRIVE_PATHS, type DriveAssignment, driveAssignmentPath } from "../../../shared/contract/messages/drive.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { AppError, isRefusal } from "../../../shared/errors.ts";
import { openRegularFile } from "../../../shared/files/regular-file.ts";
import { decompressZstd } from "../../../shared/files/zstd.ts";
import { isHigherVersion } from "../../../shared/semver.ts";
import type { Source } from "../../../shared/source/source.ts";
import { verifyDriveAssignment } from "../../../shared/verify/drive-assignment.ts";
import type { TrustedRoot } from "../../../shared/verify/root.ts";
import { compareVersions } from "../../../shared/version-order.ts";
import { storedManifest } from "../../sources/stored-manifest.ts";
import type { AgentStore, Refusal, StoredRecord } from "../../store/store.ts";
import type { Offer, OfferedVersion } from "./choose-adoption.ts";
import { readEarlierRecords } from "./earlier-records.ts";

export interface DriveDeps {
  store: AgentStore;
  site: string;
  trust(): { root: TrustedRoot | null; record: SiteRecord | null };
  /** Returns the term and the number of the current assignment set. */
  assignmentNumber(): readonly [number, number] | null;
  /** `needed` has digests by bundle. These versions are fetched however old they are. */
  pullOnce(source: Source, needed: Map<string, string[]>): Promise<void>;
}

export interface DriveContent {
  /** This is null for a plain mirror, which has `offers` instead. */
  assignment: DriveAssignment | null;
  /** The assignment names these site records, which are verified but not stored yet. */
  earlierRecords: StoredRecord[];
  offers: Offer[];
  /** These refusals keep the site from getting something that was meant for it. */
  refusals: Refusal[];
  /** Is true if the drive has no assignment, and has the newest record that the site knows. */
  bringsRecord: boolean;
}

/** Verifies and stores what a drive has for this site. Throws `AppError`. */
export async function readDrive(source: Source, folder: string, deps: DriveDeps): Promise<DriveContent> {
  const { store, site } = deps;
  // Since the last request, another drive or a repaired copy may have appeared at this path.
  store.saveProcessedRefs(source.address, new Map());
  for (const { bundle, id } of refusalsOf(store, source)) store.deleteRefusal(bundle, id);
  await deps.pullOnce(source, new Map());
  const { root, record } = deps.trust();
  if (root === null || record === null)
    return {
      assignment: null,
      earlierRecords: [],
      offers: [],
      refusals: refusalsOf(store, source),
      bringsRecord: false,
    };

  const assignment = await readAssignment(folder, site, root);
  const earlierRecords = assignment === null ? [] : await readEarlierRecords(folder, assignment, record, root);
  const inMirror = assignment === null ? await newVersionsIn(source, record.bundles, store) : [];
  const listed = new Map(
    (assignment?.items ?? inMirror).map(({ bundle, versions }) => [bundle, versions.map(({ digest }) => digest)]),
  );
  const onDisk = new Set(store.versions().map(({ digest }) => digest));
  if (![...listed.values()].flat().every((digest) => onDisk.has(digest))) await deps.pullOnce(source, listed);
  if (assignment !== null) store.confirmByDrive(assignment.stored);
  const offers = newestOf(inMirror, store);

  const ofDrive = await source.record("", site);
  const recordId = ofDrive && sha256Hex(ofDrive.body);
  const hasOurRecord = recordId === sha256Hex(store.latestRecord()?.document.body ?? "");
  const refusals = refusalsOf(store, source).filter(({ bundle, id, digest, code }) => {
    // A new root can invalidate the stored record, which the record on the drive has replaced.
    if (id.startsWith(`${source.address} record `)) return !hasOurRecord && id.endsWith(` ${recordId}`);
    if (bundle === "") return true;
    if (assignment === null && code === "scope" && store.bundleState(bundle) === null) return false;
    const versions = listed.get(bundle) ?? [];
    const position = versions.indexOf(digest ?? id.slice(source.address.length + 1));
    // A mirror lists the newest version first, and older versions matter only as steps.
    const chosen = offers.find((offer) => offer.bundle === bundle)?.target;
    return position !== -1 && (chosen === undefined || position < versions.indexOf(chosen.digest));
  });
  for (const { bundle, id } of refusalsOf(store, source))
    if (!refusals.some((kept) => kept.bundle === bundle && kept.id === id)) store.deleteRefusal(bundle, id);
  return { assignment, earlierRecords, offers, refusals, bringsRecord: assignment === null && hasOurRecord };
}

function refusalsOf(store: AgentStore, { address }: Source): Refusal[] {
  return store.refusals().filter(({ id }) => id.startsWith(`${address} `));
}

/** Returns null for a plain mirror, which `skerry drive write` has not written. */
async function readAssignment(folder: string, site: string, root: TrustedRoot): Promise<DriveAssignment | null> {
  if (!existsSync(join(folder, DRIVE_PATHS.assignments))) return null;
  const where = driveAssignmentPath(site);
  const fix = `write the drive with \`skerry drive write FOLDER ${site}\``;
  const file = await openRegularFile(folder, where);
  if (file === null) throw new AppError("not-found", `this drive was not written for the site ${site}`, { fix });
  try {
    const { buffer, bytesRead } = await file.read({ buffer: Buffer.alloc(2 * ASSIGN_MAX_BYTES) });
    return verifyDriveAssignment(decompressZstd(buffer.subarray(0, bytesRead), ASSIGN_MAX_BYTES), site, root);
  } catch (cause) {
    throw isRefusal(cause) ? new AppError(cause.code, cause.message, { where, fix, cause }) : cause;
  } finally {
    await file.close();
  }
}

interface Listed {
  bundle: string;
  versions: { digest: string; version: string }[];
}

/** A site without the bundle needs no steps, and fetches this many of the newest versions. */
const FIRST_VERSIONS = 2;

/**
 * Lists the versions of each bundle from the newest one down to the committed one. If that
 * is a hotfix, the older versions with a higher number follow, because `from` may name one of them.
 */
async function newVersionsIn(source: Source, allowed: readonly string[], store: AgentStore): Promise<Listed[]> {
  const listed: Listed[] = [];
  for (const [ref, head] of await source.heads()) {
    const bundle = ref.slice("bundles/".length);
    if (!ref.startsWith("bundles/") || !matchesAnyPattern(allowed, bundle)) continue;
    // In a mirror, the id of a version is its digest.
    const versions = (await source.versions(head)).map(({ id, version }) => ({ digest: id, version }));
    const committed = store.bundleState(bundle)?.committed;
    const end = committed
      ? versions.findIndex(({ digest }) => digest === committed.digest) + 1 || Infinity
      : FIRST_VERSIONS;
    const needed = versions.filter(
      ({ version }, index) => index < end || (committed && isHigherVersion(version, committed.version)),
    );
    listed.push({ bundle, versions: needed });
  }
  return listed;
}

/**
 * Only versions in the folder may be adopted. The site's disk has other versions too, such as
 * versions that failed or that wait for their wave.
 */
function newestOf(listed: readonly Listed[], store: AgentStore): Offer[] {
  return listed.flatMap(({ bundle, versions: all }) => {
    const versions = all.flatMap(({ digest }) => offeredVersion(store, bundle, digest)).toSorted(compareVersions);
    const refused = store.refusals().flatMap(({ digest, pair, words }) => {
      const version = all.find((each) => each.digest === digest)?.version;
      return version === undefined || pair === null ? [] : [{ version, pair, words }];
    });
    const committed = store.bundleState(bundle)?.committed?.pair ?? [0, 0];
    // A version that was published before the site's hotfix can only be a step.
    const target = versions.findLast(({ pair }) => compareVersionOrder(pair, committed) >= 0) ?? versions.at(-1);
    return target === undefined
      ? []
      : [{ bundle, target, refused, others: versions.filter((each) => each !== target) }];
  });
}

export function offeredVersion(store: AgentStore, bundle: string, digest: string): OfferedVersion[] {
  const manifest = storedManifest(store, digest);
  if (manifest?.name !== bundle) return [];
  const { version, epoch, seq, from } = manifest;
  return [{ digest, version, pair: [epoch, seq], from }];
}
