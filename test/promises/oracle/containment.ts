/**
 * Judges whether a bad change has stayed in its first wave, and whether a good one has arrived. It
 * knows what people did, and what the clusters hold.
 */

/** These are the waves of the rollout `north`. The rollout `south` has the one site `SOUTH`. */
export const WAVES = [["lab1", "lab2"], ["early"], ["last"]] as const;
export const SOUTH = "south1";
export const DEADLINE_MS = 45_000;
/** A report or a commit needs at most this long to have its effect. */
const SLACK_MS = 5_000;

export type Fault = "harms base" | "has no Pods" | "fails in the south";

export interface Moment {
  now: number;
  /** Holds the faults of each version. */
  faults: ReadonlyMap<string, ReadonlySet<Fault>>;
  /** Holds the faults that were in the north's file when a person resumed its run. */
  accepted: ReadonlySet<Fault>;
  /** Says when a person paused the north, until a person resumes it or releases a version. */
  pausedAt: number | null;
  /** Says when the machines of the first wave were switched off, while they are off. */
  labOffSince: number | null;
  /** Is true if a person has resumed the run while these machines were off. */
  isLabOffAccepted: boolean;
  /** Says for each version when it failed in the south's cluster. */
  failedAt: ReadonlyMap<string, number>;
  /** Is true if `base` is down in all clusters of the first wave, and works in the last wave. */
  isLabHarmed: boolean;
}

/**
 * Returns the promise that a site of the north breaks by going from `before` to this version now.
 */
export function judgeStart(site: string, before: string, version: string, moment: Moment): string | null {
  const { now, pausedAt, labOffSince, failedAt } = moment;
  const wave = WAVES.findIndex((sites: readonly string[]) => sites.includes(site));
  const has = (fault: Fault): boolean => moment.faults.get(version)?.has(fault) === true && !moment.accepted.has(fault);
  const isLabMissed = !moment.isLabOffAccepted && now > (labOffSince ?? now) + DEADLINE_MS + SLACK_MS;
  // The next version may be the fix, so it goes to each site that has the harm already.
  const spreadsHarm = has("harms base") && moment.faults.get(before)?.has("harms base") !== true;
  const breaches: [isBroken: boolean, promise: string][] = [
    [now > (pausedAt ?? now), "a pause outlasts a merge"],
    [wave > 0 && spreadsHarm && moment.isLabHarmed, "a wave judges the whole site"],
    [wave > 0 && has("has no Pods"), "a version without Pods proves nothing"],
    [wave > 1 && isLabMissed, "a wave that has passed must stay alive"],
    [has("fails in the south") && now > (failedAt.get(version) ?? now) + SLACK_MS, "the version is the unit"],
  ];
  const [, promise] = breaches.find(([isBroken]) => isBroken) ?? [];
  return promise === undefined ? null : `${promise}: ${site} has started ${version}`;
}

/** `runs` says what the cluster of each site of the north holds, once the fleet is at rest. */
export function judgeArrival(version: string, runs: readonly (string | undefined)[], promise: string): string | null {
  return runs.every((each) => each === version)
    ? null
    : `${promise}: the north holds ${runs.join(" ")} instead of ${version}`;
}
