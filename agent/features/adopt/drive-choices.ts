/** Drives arrive late, twice or out of order, and the hub may not know what the site runs. */
import {
  compareVersionOrder,
  shortenDigest,
  type VersionOrder,
} from "../../../shared/contract/documents/schema-types.ts";
import type { DriveAssignment } from "../../../shared/contract/messages/drive.ts";
import type { Adoption } from "../../store/store.ts";
import { type Choice, chooseAdoption, type OfferedVersion, type SiteBundle } from "./choose-adoption.ts";

export interface DriveReader {
  adoptions: ReadonlyMap<string, Adoption>;
  /** This is the term and the number of the site's assignment set. */
  lastSet: Readonly<VersionOrder> | null;
  siteBundle(bundle: string): SiteBundle;
  /** Returns nothing for a version that the site has refused. */
  verified(bundle: string, digest: string): OfferedVersion[];
}

export interface DriveChoices {
  choices: Map<string, Choice>;
  /** Is true if the site has read a newer drive, or has got a newer assignment from the hub. */
  isOutdated: boolean;
  /** These adoptions carry the drive's stopped versions. They are stored before the choices. */
  remembered: Map<string, Adoption>;
}

type BundleEntry = NonNullable<DriveAssignment["bundles"]>[number];

/** No assignment set has this number, so an adoption with it starts nothing. */
const ENDED = [0, 0] as const;

export function driveChoices(
  { items, bundles = [], writtenAt, lastSet }: DriveAssignment,
  reader: DriveReader,
): DriveChoices {
  const isOvertaken = [...reader.adoptions.values()].some(
    (earlier) => (earlier.writtenAt ?? "") > writtenAt || (earlier.lastDrive?.writtenAt ?? "") > writtenAt,
  );
  const isOutdated = isOvertaken || compareVersionOrder(lastSet, reader.lastSet ?? lastSet) < 0;
  const choices = new Map<string, Choice>();
  for (const { bundle, versions, ...assigned } of items) {
    const site = reader.siteBundle(bundle);
    const others = versions.flatMap(({ digest, values }) =>
      reader.verified(bundle, digest).map((each) => ({ ...each, given: values })),
    );
    const target = others.pop();
    if (target === undefined || target.digest !== versions.at(-1)?.digest) continue;
    const offer = { bundle, target, others };
    if (!isOutdated) choices.set(bundle, chooseAdoption({ ...offer, assigned: { ...assigned, writtenAt } }, site));
    // An outdated drive may still bring a newer version, but no older values.
    else if (site.state?.running.digest !== target.digest)
      choices.set(
        bundle,
        unlessStopped(chooseAdoption(offer, site), isOvertaken ? site.lastAdoption?.lastDrive?.stopped : []),
      );
  }
  const remembered = new Map<string, Adoption>();
  for (const entry of isOvertaken ? [] : bundles) {
    const { bundle, stopped } = entry;
    const site = reader.siteBundle(bundle);
    if (site.lastAdoption !== undefined || stopped.length > 0)
      remembered.set(bundle, { ...withoutStopped(site, stopped), lastDrive: { writtenAt, stopped } });
    const choice =
      isOutdated || (choices.get(bundle)?.do ?? "nothing") !== "nothing"
        ? null
        : forRunningVersion(entry, site, writtenAt);
    if (choice !== null) choices.set(bundle, choice);
  }
  return { choices, isOutdated, remembered };
}

function unlessStopped(choice: Choice, stopped: readonly string[] = []): Choice {
  if (choice.do !== "adopt") return choice;
  const found = [choice.adoption, ...(choice.adoption.steps ?? [])].find(({ digest }) =>
    stopped.includes(shortenDigest(digest)),
  );
  if (found === undefined) return choice;
  const subject = found === choice.adoption ? "this version" : "a step to this version";
  return { do: "refuse", version: choice.version, why: `a newer drive says that ${subject} was reverted or aborted` };
}

/** Withdraws an adoption of a stopped version that still waits, for example for an approval. */
function withoutStopped({ lastAdoption, state }: SiteBundle, stopped: readonly string[]): Adoption {
  if (lastAdoption === undefined) return { digest: "", id: "", against: ENDED };
  const { digest, id, against } = lastAdoption;
  if (!stopped.includes(shortenDigest(digest)) || state?.running.digest === digest) return lastAdoption;
  const committed = state?.committed;
  if (committed == null) return { digest, id, against: ENDED };
  return { digest: committed.digest, given: committed.given, record: committed.record, id, against };
}

/** A new password also concerns a site that stays on another version than that of the drive. */
function forRunningVersion(
  { record = 0, stopped }: BundleEntry,
  { state, hasRecord }: SiteBundle,
  writtenAt: string,
): Choice | null {
  if (state?.committed?.digest !== state?.running.digest || state === null) return null;
  const { version, digest, given } = state.running;
  if (record > state.running.record && hasRecord(record))
    return { do: "adopt", version, steps: [], adoption: { digest, given, record, writtenAt } };
  const why = "was reverted or aborted, but this drive has no rollback for it; send the site's report to the operator";
  return stopped.includes(shortenDigest(digest)) ? { do: "nothing", version, why } : null;
}
