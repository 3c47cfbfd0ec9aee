import { isSame, type Release, type RolloutFile } from "./facts.ts";

/** What people want of one rollout: its last run. */
export interface Wish {
  rollout: string;
  file: RolloutFile;
  /** The sites that the file has listed since it names this release. */
  listed: Set<string>;
  /** When a person last asked for the release, by the file or by `start`. */
  askedAt: number;
  /** The run may pass the stops from before this time. */
  liftedAt: number;
  /** When the run was planned. Each edit of the file plans another run. */
  plannedAt: number;
  /** When the first run was planned that has not completed since. */
  unfinishedAt: number;
  /** As `skerry rollout watch` has last shown it. */
  phase: string;
  beganAt: number | null;
  /** When its first wave opened. */
  openedAt: number | null;
  completedAt: number | null;
  /** The file went down to this release. */
  isDown: boolean;
  /** What a revert takes back. `either`: the manual allows more than one reading. */
  brings: "version" | "records" | "nothing" | "either";
  end: "revert" | "abort" | null;
  pauses: Set<"person" | "failure" | "restore">;
  /** The file is deleted, or it is `refused`. `isEnded`: a person has ended the whole rollout. */
  badFile: { refused: RolloutFile | null; isPassed?: true; isEnded?: true } | null;
  /** The pauses of the fleet that a person has let the rollout pass, and when. */
  passes: Map<FleetPause, number>;
  /** When a person last resumed the run in spite of the sites that were broken then. */
  troubleAcceptedAt?: number;
  /** The run had begun when staging took its version back, and a person has resumed it. */
  passesStaging?: true;
  /** A new hub has planned the run, before any site had reported. */
  mayBeOfRecords?: true;
  isApproved: boolean;
  /** When the last of the rollout's earlier runs began; -1 if none has. */
  earlierBeganAt: number;
  /** A person has removed these sites from the run. */
  skipped: Set<string>;
  /** The run is from `start --records-only`, and this wish for the file's version still holds. */
  beneath: Wish | null;
}

export interface FleetPause {
  from: number;
  /** Null for a pause without dates, and a time for a freeze. */
  until: number | null;
}

/** A release that must reach no further site. */
export interface Stop {
  /** The stop holds only in this rollout. Null: it holds in all of them. */
  onlyIn: string | null;
  release: Release;
  by: "revert" | "abort";
  /** A person has asked for the release again, in some rollout. */
  isLifted?: true;
  /** In these rollouts, the stop stays lifted for later runs. */
  liftedIn?: readonly string[];
  at: number;
  /** False where the manual leaves open whether the release is stopped. */
  isSure: boolean;
}

/** Sites that go back from a release. */
export interface Rollback {
  release: Release;
  rollout: string;
  sites: Set<string>;
  /** It covers only the sites that took the release in one of these regions. */
  regions: RolloutFile["regions"];
  /** When the reverted run was planned. */
  plannedAt: number;
  /** It covers only the sites that took the release from this time on. */
  since: number;
  at: number;
  isByPerson: boolean;
  /** It takes back the site records that came with the run, and not the release. */
  isOfRecords: boolean;
  /** `allowed`: the sites may go back or stay. */
  force: "owed" | "aborted" | "allowed";
  /** When a person asked for the release again. */
  liftedAt: number | null;
  /** It comes from a backup, and moves no site until a person resumes. */
  waitsForResume: boolean;
  pace: RolloutFile["pace"];
}

/** A person has sent one site back with `site revert`. */
export interface Pin {
  /** The site ran this release at the time, or when it lost its link. */
  left: Release | undefined;
  /** The files named these releases at the time. */
  named: Release[];
  /** A run brings the very release that the site was sent to, so no step shows its admission. */
  mayHaveEnded: boolean;
  at: number;
  waitsForResume: boolean;
}

export interface Completion {
  rollout: string;
  file: RolloutFile;
  at: number;
}

/** A completed run whose release the rollout has not reverted since. */
export interface Stable extends Completion, Pick<Wish, "plannedAt" | "skipped"> {
  /** False where the manual leaves open whether a revert has taken the release back. */
  isSure: boolean;
}

/** What people have told the hub. A restore puts it back to the time of the backup. */
export class Intent {
  /** By rollout. */
  readonly wishes = new Map<string, Wish>();
  /** By rollout: each content of its file, oldest first. */
  readonly files = new Map<string, RolloutFile[]>();
  /** By rollout: those contents of its file that no step back has passed. */
  readonly unpassed = new Map<string, RolloutFile[]>();
  /** By site. People pin only the bundle `pos`. */
  readonly pins = new Map<string, Pin>();
  /** By site: what a person has last sent it back from. Only `site retry` ends this. */
  readonly sentBackFrom = new Map<string, Release | undefined>();
  readonly holds = new Set<string>();
  stops: Stop[] = [];
  rollbacks: Rollback[] = [];
  completions: Completion[] = [];
  stables: Stable[] = [];
  /** The passwords that have gone through all waves of a run, oldest first. */
  provenSecrets: (Pick<Wish, "rollout" | "plannedAt"> & { secret: number })[] = [];
  fleetPauses: FleetPause[] = [];
  /** The hub was restored or is new, and nobody has resumed anything yet. */
  isRestored = false;
  /** The times of which the hub has lost its records. */
  gaps: { from: number; until: number }[] = [];

  fleetPausesAt(now: number): FleetPause[] {
    return this.fleetPauses.filter(({ from, until }) => from <= now && now < (until ?? Number.POSITIVE_INFINITY));
  }

  stopsOf(release: Release, rollout?: string): Stop[] {
    return this.stops.filter((stop) => isSame(stop.release, release) && (stop.onlyIn ?? rollout) === rollout);
  }

  /** The stops that hold for this run. */
  stopsFor({ rollout, file, liftedAt, beneath }: Wish): Stop[] {
    return beneath === null
      ? this.stopsOf(file, rollout).filter(({ at, liftedIn }) => at > liftedAt && !liftedIn?.includes(rollout))
      : [];
  }

  /** The stable version of a rollout. There are several if it is open which of them it is. */
  stablesOf(rollout: string): Stable[] {
    const all = this.stables.filter((each) => each.rollout === rollout);
    const newestSure = all.findLastIndex(({ isSure }) => isSure);
    return all.slice(Math.max(0, newestSure));
  }

  provenSecret(rollout: string): number {
    return this.provenSecrets.findLast((each) => each.rollout === rollout)?.secret ?? 0;
  }

  /** Whether a pin may keep this release from the site. */
  isPinnedAgainst(site: string, release: Release): boolean {
    const pin = this.pins.get(site);
    return pin !== undefined && [pin.left, ...pin.named].some((each) => isSame(each, release));
  }

  completionsOf(release: Release): Completion[] {
    return this.completions.filter(({ file }) => isSame(file, release));
  }

  isForgotten(time: number): boolean {
    return this.gaps.some(({ from, until }) => from <= time && time <= until);
  }
}
