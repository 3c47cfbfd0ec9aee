/** All that the oracle knows: what people did, what clusters hold, and what people are shown. */

/** What a rollout file asks for. */
export interface Release {
  version: string;
  /** Its one value; 0: none. */
  replicas: number;
}

/** What the author of a version has signed. */
export interface Signed {
  /** The oldest version to which a site may go from this one. */
  floor?: string;
  /** Its Job migrates the data, in a phase with `noReturn`. */
  noReturn?: true;
  /** A site that its scope leaves out. */
  notFor?: string;
  /** Sites that its scope delays. */
  laterAt?: readonly string[];
  /** It requires a bundle that no site has. */
  requires?: true;
}

/** What a cluster held from `at`. Times are ms. */
export interface Held extends Release {
  at: number;
  record: number;
  /** When it became healthy; null if it has not. */
  healthyAt: number | null;
  hasFailed: boolean;
  hasMigrated: boolean;
  /** The messages of the site were lost when it took this. */
  isUnreported: boolean;
}

export type RunVerb = "pause" | "resume" | "revert" | "abort" | "start" | "retry";

export interface Commit {
  did: "commit";
  rollout: string;
  release: Release;
  sites: readonly string[];
  after: string | null;
  /** Why the file starts no run, as `skerry rollout ls` says it. */
  refusal: string | null;
}

/** Of commands, only those that the hub has accepted. */
export type Deed =
  | Commit
  | { did: "delete" | RunVerb; rollout: string }
  | { did: "fleet pause" | "fleet resume" }
  | { did: "site retry" | "site redeploy" | "site revert" | "site suspend" | "repair" | "lose disk"; site: string }
  /** `skerry rollout watch` prints a line: after a deed, or with another phase. */
  | { did: "watch"; rollout: string; line: string };

export interface Shown {
  /** `skerry rollout status`, by rollout. */
  rollouts: Record<string, string>;
  fleet: string;
  sites: string;
}

export interface Facts {
  now: number;
  deeds: readonly (Deed & { at: number })[];
  signed: ReadonlyMap<string, Signed>;
  /** By site, oldest first. */
  clusters: ReadonlyMap<string, readonly Held[]>;
  /** Sites whose messages do not reach the hub. */
  silent: ReadonlySet<string>;
  shown: Shown;
  /** All sites are back, and have had more time than they need. */
  isAtRest: boolean;
}

/** The first wave has this one site, which must be healthy for so long. */
export const CANARY = { site: "canary", soakMs: 30_000 };

export const SUSPENDED_MS = 120_000;

export interface Breach {
  /** The number of the promise, and what happened, without names. */
  kind: string;
  detail: string;
}

/** `v3`, or with values `v3+1`. */
export function name(release: Release | undefined): string {
  if (release === undefined) return "nothing";
  return release.replicas === 0 ? release.version : `${release.version}+${release.replicas}`;
}

export function isSame(one: Release | undefined, other: Release): boolean {
  return name(one) === name(other);
}

export function isOlder(version: string, than: string): boolean {
  return Number(version.slice(1)) < Number(than.slice(1));
}
