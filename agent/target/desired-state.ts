import type { VariableValues, VersionOrder } from "../../shared/documents/schema-types.ts";
import type { RefusalCode } from "../../shared/errors.ts";
import type { Assignment } from "../../shared/messages/assignment.ts";

/** A version that is complete on disk, checked against the site as it is now. */
export interface VersionOnDisk {
  digest: string;
  version: string;
  pair: VersionOrder;
  floor: VersionOrder;
  /** As in `Revision`. */
  recordFloor?: number;
  /** The oldest version that can be upgraded to this one; null: any. */
  from: VersionOrder | null;
  inScope: boolean;
  /** When the signed pace lets this site start, ms; null: now. */
  earliestStart: number | null;
  /** Which requirement between bundles is not met. */
  requirementMessage: string | null;
  /** How long a maintenance hold may postpone the version, ms. */
  maxHoldMs: number;
  /** Another bundle that has an object of this version. */
  ownershipConflict: { message: string; isTemporary: boolean } | null;
  renderError: { code: RefusalCode; message: string } | null;
}

/** The revision that a bundle should run, and the conditions for its start. */
export interface DesiredState {
  digest: string;
  /** As the assignment names it. `onDisk` has the signed one. */
  pair: VersionOrder;
  /** Hash of `given`. */
  values: string;
  given: VariableValues;
  record: number;
  isRecordOnDisk: boolean;
  run: string;
  origin: "assigned" | "adopted";
  /** A downgrade is allowed. */
  back: boolean;
  retry: boolean;
  /** The rollout run was stopped: an update in progress continues, and none starts. */
  ended: boolean;
  /** The update does not start at or after this time. An update in progress continues. */
  notAfter?: string;
  /** The limits for downloads of images do not apply. */
  isEmergency?: boolean;
  onDisk: VersionOnDisk | null;
  /** null: at any time. */
  startWindow: { expires: string; boot: string | undefined; notBefore: string | undefined } | null;
}

export function fromAssignment(
  item: Assignment,
  set: { expires: string; boot?: string | undefined },
  disk: { values: string; isRecordOnDisk: boolean; onDisk: VersionOnDisk | null },
): DesiredState {
  return {
    digest: item.digest,
    pair: item.pair,
    given: item.values,
    record: item.record,
    ...disk,
    run: item.run,
    origin: "assigned",
    back: item.back === true,
    retry: item.retry === true,
    ended: item.ended === true,
    ...(item.notAfter !== undefined && { notAfter: item.notAfter }),
    ...(item.emergency === true && { isEmergency: true }),
    startWindow: { expires: set.expires, boot: set.boot, notBefore: item.notBefore },
  };
}

/**
 * A version that the site takes without the hub: the newest one on disk, or one that a person
 * adopted. `act` identifies the act of that person; each act may retry a failed version once.
 */
export function fromAdoption(
  onDisk: VersionOnDisk,
  { requestId, ...revision }: { record: number; values: string; given: VariableValues; requestId: string | null },
): DesiredState {
  return {
    digest: onDisk.digest,
    pair: onDisk.pair,
    ...revision,
    isRecordOnDisk: true,
    run: requestId === null ? "adopted" : `adopted-${requestId}`,
    origin: "adopted",
    back: false,
    retry: requestId !== null,
    ended: false,
    onDisk,
    startWindow: null,
  };
}
