/** These rules say whether the owner of a site lets something new start. */

import { compareVersionOrder, durationMs, type VersionOrder } from "../../shared/contract/documents/schema-types.ts";
import type { OwnerSettings, OwnerWait } from "../../shared/contract/messages/owner.ts";
import { type Cron, lastOccurrence, nextOccurrence, parseCron } from "../../shared/cron.ts";
import { isUpgradableFrom } from "../../shared/verify/requirements.ts";
import { compareVersions, type NumberedVersion } from "../../shared/version-order.ts";
import type { Approval } from "../features/hold/approvals.ts";
import type { BundleState, Revision } from "../store/store.ts";
import type { TrustedTime } from "./trusted-time.ts";

/** `changesAt` is when the window next opens or closes, in ms. */
export type OwnerWindow =
  | { state: "open"; changesAt: number | null }
  | { state: "closed"; changesAt: number | null; zone: string }
  /** The clock is not synchronised. */
  | { state: "unknown"; changesAt: null };

/** What the owner's decision depends on at one moment. */
export interface OwnerState {
  settings: OwnerSettings;
  window: OwnerWindow;
  /** Says who holds the site and why, or is null. */
  hold: string | null;
  approvals: ReadonlyMap<string, Approval>;
}

export interface OwnerBlock {
  waitsFor: OwnerWait;
  message: string;
  until: number | null;
}

/** A revision that could start. `objects` is a hash of what it renders. */
export interface Candidate extends NumberedVersion {
  bundle: string;
  objects: string;
  isFirstInstallation: boolean;
}

export function ownerWindow({ windows = [] }: OwnerSettings, { now, synced }: TrustedTime): OwnerWindow {
  if (windows.length === 0) return { state: "open", changesAt: null };
  if (!synced) return { state: "unknown", changesAt: null };
  // The configuration has only valid cron lines.
  const parsed = windows.map((window) => ({ ...window, cron: parseCron(window.cron) as Cron }));
  const ends = parsed.flatMap(({ cron, zone, for: length }) => {
    const opened = lastOccurrence(cron, zone, now, durationMs(length));
    return opened !== null && now - opened < durationMs(length) ? [opened + durationMs(length)] : [];
  });
  if (ends.length > 0) return { state: "open", changesAt: Math.max(...ends) };
  const openings = parsed.map(({ cron, zone }) => ({ changesAt: nextOccurrence(cron, zone, now), zone }));
  const [first] = openings.toSorted((a, b) => (a.changesAt ?? Number.MAX_VALUE) - (b.changesAt ?? Number.MAX_VALUE));
  return { state: "closed", changesAt: null, zone: "UTC", ...first };
}

/**
 * Returns what the candidate waits for, or null if it may start. `objectsOf` returns the hash of
 * the objects of a revision that the site has run.
 */
export function ownerBlock(
  candidate: Candidate,
  state: BundleState | null,
  owner: OwnerState,
  objectsOf: (revision: Revision) => string | null,
): OwnerBlock | null {
  const isSame = (revision: Revision | null | undefined) =>
    revision?.version === candidate.version && objectsOf(revision) === candidate.objects;
  const isSettled = state?.state === "committed" || state?.state === "reverted";
  if (candidate.isFirstInstallation || (isSettled && isSame(state.running))) return null;
  if (owner.hold !== null) return { waitsFor: "hold", message: owner.hold, until: null };
  // After a rollback, the previous version is the newer one, and going there is no return.
  const isRollback = state !== null && compareVersions(candidate, state.running) <= 0;
  if (isRollback && [state.committed, state.previous, state.earlier].some(isSame)) return null;
  const isApproved = covers(owner.approvals.get(candidate.bundle), candidate, state?.committed ?? null);
  if (!isApproved && owner.settings.approve === true)
    return { waitsFor: "approval", message: "the site's owner has not approved it yet", until: null };
  if (owner.window.state !== "unknown") return windowBlock(owner.window);
  return isApproved
    ? null
    : { waitsFor: "approval", message: `${NO_CLOCK}, so the owner must approve it`, until: null };
}

/**
 * An approval also covers the versions through which the site must go to the approved one. They may
 * have any values, because the site learns of a step only when the hub assigns it.
 */
function covers(approval: Approval | undefined, candidate: Candidate, committed: Revision | null): boolean {
  if (approval === undefined) return false;
  if (approval.objects === candidate.objects) return true;
  const { from } = approval;
  if (committed === null || from === null) return false;
  // A hotfix with a lower number needs the version that `from` names, however late it came out.
  const isStep = !isUpgradableFrom(from, committed.pair) || compareVersionOrder(candidate.pair, from) === 0;
  return isStep && compareVersions(committed, candidate) < 0 && compareVersions(candidate, approval) < 0;
}

const NO_CLOCK = "the clock is not synchronised, and the owner's window counts as closed";

function windowBlock(window: OwnerWindow): OwnerBlock | null {
  if (window.state === "open") return null;
  if (window.state === "unknown") return { waitsFor: "window", message: NO_CLOCK, until: null };
  const opens = window.changesAt === null ? "never opens" : `opens on ${localTime(window.changesAt, window.zone)}`;
  return { waitsFor: "window", message: `the owner's window ${opens}`, until: window.changesAt };
}

/** For example: `Sunday 3 January at 02:00 (Europe/Berlin)`. */
function localTime(at: number, timeZone: string): string {
  const format = (parts: Intl.DateTimeFormatOptions) =>
    new Intl.DateTimeFormat("en-GB", { timeZone, ...parts }).format(at);
  const day = `${format({ weekday: "long" })} ${format({ day: "numeric", month: "long" })}`;
  return `${day} at ${format({ timeStyle: "short" })} (${timeZone})`;
}

/** Returns why the owner keeps a restart or an action back, or null if it may run. */
export function whyNoOperation({ hold, window }: Pick<OwnerState, "hold" | "window">): string | null {
  if (hold !== null) return `the site's owner has put the site on hold: ${hold}`;
  return windowBlock(window)?.message ?? null;
}

/**
 * A machine is new until it commits its first version. Its other bundles may come a little later,
 * for example because they require that version. They still belong to the first installation if
 * their Git commit is no newer than the site record, and the site has changed nothing since.
 */
export function isFirstInstallation(
  version: { bundle: string; pair: VersionOrder; createdAt: string },
  site: {
    states: readonly BundleState[];
    highest: VersionOrder | undefined;
    record: { number: number; createdAt: string };
  },
): boolean {
  const { states, highest, record } = site;
  const installed = states.filter(({ committed }) => committed !== null);
  if (installed.some(({ bundle }) => bundle === version.bundle)) return false;
  // A machine that has lost its disk may install again only what it had.
  if (highest !== undefined) return compareVersionOrder(version.pair, highest) === 0;
  const isUntouched = ({ previous, running }: BundleState) => previous === null && running.record === record.number;
  return installed.length === 0 || (installed.every(isUntouched) && version.createdAt <= record.createdAt);
}
