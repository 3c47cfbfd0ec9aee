/** All that the oracle knows: what people did, what clusters hold, and what people are shown. */

/** A version of a bundle with its values. */
export interface Release {
  bundle: string;
  version: string;
  /** Its one value; 0: none. */
  replicas: number;
}

export interface RolloutFile extends Release {
  /** The file selects these sites, unless their label says that they are closed. */
  sites: readonly string[];
  /** The file selects by the label `region`, so only those of `sites` that are in these regions. */
  regions?: readonly string[];
  /** This site is the first wave, in place of the site `canary`. */
  canary?: string;
  /** The file has `late: ignore`. */
  ignoresLate?: true;
  /** Left out: it has one wave. Otherwise it has three: `canary`, all others, and `last`. */
  soakMs?: number;
  /** The name of a rollout that must complete first. */
  after?: string;
  /** Sites start only inside `WINDOW`. */
  hasWindow?: true;
  pace?: { concurrent?: number; perMinute?: number };
  /** A person must approve the first wave before the second one opens. */
  needsApproval?: true;
  /** All sites must be ready for the version before the first wave opens. */
  prepares?: true;
  minSample?: number;
  comment?: string;
}

/** What the author of a version has signed. */
export interface Signed {
  /** The oldest version to which a site may go from this one. */
  floor?: string;
  /** The oldest version from which a site may come to this one. */
  from?: string;
  /** Its Job migrates the data, in a phase with `noReturn`. */
  noReturn?: true;
  /** A site that its scope leaves out. */
  notFor?: string;
  /** Sites that its scope delays. */
  laterAt?: readonly string[];
  /** The oldest version of the bundle `base` that it can run with. */
  requires?: string;
}

/** What a cluster held of one bundle from `at`. Times are ms. */
export interface Held extends Release {
  at: number;
  record: number;
  /** Which password the site record has: 0 before the first `secret set`, then 1, and so on. */
  secret: number;
  /** When it became healthy; null if it has not. */
  healthyAt: number | null;
  hasFailed: boolean;
  /** When it broke down after it had been healthy, and when it was repaired; null if it was not. */
  brokeAt: number | null;
  repairedAt: number | null;
  hasMigrated: boolean;
  /** The messages of the site were lost when it took this. */
  isUnreported: boolean;
}

export type RunVerb = "pause" | "resume" | "approve" | "revert" | "abort" | "start" | "retry";

export interface Commit {
  did: "commit";
  rollout: string;
  file: RolloutFile;
  /** Why the file starts no run, as `skerry rollout ls` says it. */
  refusal: string | null;
}

export interface RunCommand {
  did: RunVerb;
  rollout: string;
  /** The role of the person is limited to some bundles or sites. */
  isLimited: boolean;
  /** Of `revert`: the sites that could not go back, according to the preview. */
  leftOut?: readonly string[];
}

/** A person sends the last request again, with the same reason. */
export interface Repeat {
  did: "repeat";
  request: Deed["did"];
  refusal: string | null;
  before: Shown;
  after: Shown;
}

/** The hub starts with its last backup, or with an empty database. */
export interface Restore {
  did: "restore" | "new hub";
  /** As in `Commit`, by rollout. */
  refusals: Record<string, string | null>;
}

type SiteDeed = "site retry" | "site redeploy" | "site hold" | "site release" | "site revert" | "site suspend";

/** A command that the hub has refused is there only as `refused`. */
export type Deed =
  | Commit
  | RunCommand
  | Repeat
  | { did: "refused"; request: Deed; words: string }
  | { did: "delete" | "start records"; rollout: string }
  | { did: "skip"; rollout: string; site: string }
  /** The site opens in this region, or moves there. */
  | { did: "label"; site: string; region: string }
  | Restore
  | { did: "fleet pause" | "fleet resume" | "backup" }
  | { did: "freeze"; from: number; until: number }
  /** `awaySince` is set if the site has had no link since that time. */
  | { did: SiteDeed; site: string; awaySince?: number }
  | { did: "join" | "repair" | "lose disk"; site: string }
  /** Until the next repair, an object at one site is in the way of this version. */
  | { did: "block"; version: string }
  | { did: "new record"; site: string; number: number; isClosed: boolean }
  /** All sites get a new record with this password for the bundle `pos`. */
  | { did: "secret set"; secret: number; isNoReturn: boolean }
  /** `skerry rollout watch` prints a line: after a deed, or with another phase. */
  | { did: "watch"; rollout: string; line: string };

export type DatedDeed = Deed & { at: number };

export interface Shown {
  /** Gives each site's state on the page, and the words of `--state` that select the site. */
  states: { site: string; page: string; selectedBy: string[] }[];
  /** Has an entry such as `3 healthy` for each state that the metrics count. */
  stateMetrics: string[];
  /** `skerry rollout status`, by rollout. */
  rollouts: Record<string, string>;
  fleet: string;
  sites: string;
  /** Says what each title in `fleet` is about, as `entries` in the JSON of the status does. */
  entries: (Entry & { explains: Entry[] })[];
  /** Lists the findings of all sites, as the JSON of `skerry site ls` does. */
  findings: SiteFinding[];
}

interface Subject {
  cause: string;
  bundle?: string | undefined;
  rollout?: string | undefined;
}

export interface Entry extends Subject {
  key: string;
  title: string;
  severity: string;
}

export interface SiteFinding extends Subject {
  site?: string | undefined;
  explainedBy?: string | undefined;
  facts?: Record<string, unknown> | undefined;
}

/** The events of a run say that a wave has opened, or that the run has completed. */
export interface Opening {
  rollout: string;
  at: number;
  /** So many waves of the run have passed. */
  passed: number;
}

export interface Facts {
  now: number;
  deeds: readonly DatedDeed[];
  openings: readonly Opening[];
  /** By version. No two bundles have a version of the same name. */
  signed: ReadonlyMap<string, Signed>;
  /** By bundle and site, oldest first. */
  clusters: ReadonlyMap<string, ReadonlyMap<string, readonly Held[]>>;
  /** Sites whose messages do not reach the hub. */
  silent: ReadonlySet<string>;
  shown: Shown;
  /** All sites are back, and have had more time than they need. */
  isAtRest: boolean;
}

/** The first wave has this one site, which must be healthy for so long. */
export const CANARY = { site: "canary", soakMs: 30_000 };
/** The one site of the third wave. */
export const LAST = "last";
/** The window opens at the time 0, and again after each `everyMs`. */
export const WINDOW = { everyMs: 300_000, forMs: 100_000 };
/** The soak of `after`. */
export const AFTER_MS = 20_000;
export const SUSPENDED_MS = 120_000;
/** An assignment that was on its way reaches its cluster within this time. */
export const IN_FLIGHT_MS = 500;

export interface Breach {
  /** The number of the promise or the name of the property, and what happened, without names. */
  kind: string;
  detail: string;
}

/** `v3`, or with values `v3+1`. */
export function name(release: Release | undefined): string {
  if (release === undefined) return "nothing";
  return release.replicas === 0 ? release.version : `${release.version}+${release.replicas}`;
}

export function isSame(one: Release | undefined, other: Release): boolean {
  return one?.version === other.version && one.replicas === other.replicas;
}

const BY_NUMBER = new Intl.Collator("en", { numeric: true });

/** Compares version numbers. The order of publication does not matter. */
export function isOlder(version: string, than: string): boolean {
  return BY_NUMBER.compare(version, than) < 0;
}

export function canaryOf(file: RolloutFile): string {
  return file.canary ?? CANARY.site;
}

/** People only raise the value, so a lower one is an earlier one. */
export function isEarlier(one: Release, than: Release): boolean {
  return one.version === than.version ? one.replicas < than.replicas : isOlder(one.version, than.version);
}

/** Whether the release had broken down by `since`, and was still broken at `until`. */
export function isBroken({ brokeAt, repairedAt }: Held, since: number, until: number): boolean {
  return brokeAt !== null && brokeAt <= since && (repairedAt === null || repairedAt > until);
}

export function isCommitted({ healthyAt }: Held): boolean {
  return healthyAt !== null;
}
