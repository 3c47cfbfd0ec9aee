import { compareVersionOrder } from "../../../shared/contract/documents/schema-types.ts";
import type { DriveAssignment } from "../../../shared/contract/messages/drive.ts";
import { type PathVersion, upgradePath } from "../../../shared/verify/upgrade-path.ts";
import { compareVersions, type NumberedVersion } from "../../../shared/version-order.ts";
import type { Adoption, BundleState, VersionMarks } from "../../store/store.ts";

/** A version from the drive, with the hub's values if the drive has an assignment. */
export type OfferedVersion = PathVersion & Pick<Adoption, "digest" | "given">;

/** What a drive has for one bundle. */
export interface Offer {
  bundle: string;
  target: OfferedVersion;
  /** These versions may serve as steps to the target. */
  others: readonly OfferedVersion[];
  /** The site has refused these versions, but must not skip one that `from` names. */
  refused?: readonly (NumberedVersion & { words: string })[];
  /** This is set if the hub has chosen the target, and the site has heard nothing newer since. */
  assigned?: Pick<DriveAssignment["items"][number], "record" | "back" | "backFrom"> & { writtenAt: string };
}

/** What the site has of one bundle. */
export interface SiteBundle {
  state: BundleState | null;
  marks: VersionMarks | null;
  lastAdoption: Adoption | undefined;
  /** The versions on the site's disk. */
  known: readonly NumberedVersion[];
  hasRecord(number: number): boolean;
  newestRecord: number;
}

export type Choice =
  | { do: "adopt"; version: string; steps: readonly string[]; adoption: Omit<Adoption, "id" | "against"> }
  | { do: "nothing" | "refuse"; version: string; why: string };

export const NOT_NEWER = "not newer than the version of this site";

export function chooseAdoption({ bundle, target, others, refused = [], assigned }: Offer, site: SiteBundle): Choice {
  const { version, digest, given } = target;
  const { state } = site;
  const isRunning = state?.running.digest === digest;
  // Only a person at the site can know that the data was restored after an irreversible phase.
  if (state?.passed !== undefined && !isRunning && compareVersions(target, state.passed) < 0) {
    const phase = `the irreversible phase ${state.passed.phase} of ${state.passed.version} is done`;
    return { do: "refuse", version, why: `${phase}; restore the data, then run \`adopt --back ${bundle}\`` };
  }
  if (!isRunning && !mayRollBack(target, assigned, state) && !isNewer(target, site, assigned !== undefined))
    return { do: "nothing", version, why: NOT_NEWER };
  const standIns = assigned === undefined ? refused : standInsAmong([...others, target]);
  const published = [...site.known, ...(state?.committed ? [state.committed] : []), ...standIns];
  const start = isRunning || state?.committed?.digest === digest ? null : committedVersion(site);
  const path = upgradePath(start, target, { usable: others, published });
  if (path.kind === "missing") {
    const step = path.missing ?? "a version in between";
    const words = refused.find((each) => each.version === step)?.words;
    const problem = words === undefined ? "is not on the drive" : `the site refuses: ${words}`;
    return { do: "refuse", version, why: `${path.before} needs ${step} first, which ${problem}` };
  }
  // A site that runs a hotfix may need a step that was published before the hotfix.
  const isOlder = ({ pair }: OfferedVersion) => site.marks !== null && compareVersionOrder(pair, site.marks.pair) < 0;
  const steps = path.steps.map((step) => ({
    digest: step.digest,
    ...(step.given && { given: step.given }),
    ...(isOlder(step) && { back: true as const }),
  }));
  const adoption = {
    digest,
    ...(given && { given }),
    ...(steps.length > 0 && { steps }),
    record: assigned === undefined ? site.newestRecord : recordFor(target, assigned, site),
    ...(assigned && { writtenAt: assigned.writtenAt }),
    ...(assigned?.back === true && { back: true as const }),
  };
  return { do: "adopt", version, steps: path.steps.map((step) => step.version), adoption };
}

/** A rollback that the hub only suspects to be needed must not undo an unreported hotfix. */
function mayRollBack(target: OfferedVersion, assigned: Offer["assigned"], state: BundleState | null): boolean {
  if (assigned?.back !== true) return false;
  if (assigned.backFrom === undefined || state === null || compareVersions(target, state.running) >= 0) return true;
  return assigned.backFrom.some(({ digest }) => state.running.digest.startsWith(digest));
}

/** The cluster of a machine that has lost its disk still has the data of its last commit. */
function committedVersion({ state, marks, known }: SiteBundle): NumberedVersion | null {
  if (state?.committed != null || marks === null) return state?.committed ?? null;
  // Without a number, only the order of publication can decide.
  return known.find(({ pair }) => compareVersionOrder(pair, marks.pair) === 0) ?? { version: "", pair: marks.pair };
}

/**
 * If the version that `from` names is stopped, the hub writes a higher step to the drive instead.
 * The site may never have seen the stopped version, so the step lends it its number.
 */
function standInsAmong(way: readonly OfferedVersion[]): NumberedVersion[] {
  return way.flatMap(({ version }, index) => {
    const from = way[index + 1]?.from;
    return from === undefined ? [] : [{ version, pair: from }];
  });
}

function isNewer(target: OfferedVersion, { state, marks, lastAdoption }: SiteBundle, isAssigned: boolean): boolean {
  const order = marks === null ? 1 : compareVersionOrder(target.pair, marks.pair);
  // Only a rollout file can ask for a later version with a lower number.
  if (state?.committed != null && compareVersions(target, state.committed) <= 0) return isAssigned && order > 0;
  // An old drive must not bring back a version that the hub has reverted.
  const wasLeftByPerson = lastAdoption?.back === true && lastAdoption.writtenAt === undefined;
  return order > 0 || (order === 0 && (isAssigned || state === null || wasLeftByPerson));
}

/** The hub may not know that the site has a newer record, or that it is a new machine. */
function recordFor(
  target: OfferedVersion,
  { record, back, backFrom }: NonNullable<Offer["assigned"]>,
  site: SiteBundle,
): number {
  const running = site.state?.running;
  const isGoingDown = running !== undefined && compareVersions(target, running) < 0;
  const isReverted = isGoingDown || (backFrom?.some((each) => each.record === running?.record) ?? true);
  const wanted = back && isReverted ? record : Math.max(record, running?.record ?? 0);
  return site.hasRecord(wanted) ? wanted : site.newestRecord;
}

/** Goes back to the committed version, or to the previous version if the committed version runs. */
export function chooseRollback({ state, newestRecord }: SiteBundle): Choice {
  if (state === null) return { do: "refuse", version: "", why: "this site does not run the bundle" };
  const { running, committed } = state;
  const previous = state.earlier ?? state.previous;
  const revision = committed?.digest === running.digest ? previous : committed;
  // After a rollback, the previous version is the one that the site has just left.
  if (revision === null || (revision === previous && compareVersions(revision, running) >= 0))
    return { do: "refuse", version: running.version, why: "this site has no earlier version to roll back to" };
  const { version, digest, given } = revision;
  const record = revision.record < (running.recordFloor ?? 0) ? newestRecord : revision.record;
  return { do: "adopt", version, steps: [], adoption: { digest, given, record, back: true } };
}
