import type { BundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { formatTimestamp, type VersionOrder } from "../../shared/contract/documents/schema-types.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import type { ErrorCode } from "../../shared/errors.ts";
import type { Random } from "./random.ts";

/** What happens to a version at a site. Neither hub nor agent knows it beforehand. */
export type Behaviour =
  | "good"
  | "unwell" // is never healthy
  | "broken" // its objects fail
  | "refused" // the API server refuses an object permanently
  | "mayfly" // becomes healthy, and unhealthy later
  | "deaf" // breaks the connection of the site
  | "unfetched" // no source has it
  | "forged"; // the downloaded version is refused

export interface Version extends Pick<BundleManifest, "createdAt" | "scope" | "requires" | "phases" | "from"> {
  bundle: string;
  version: string;
  digest: string;
  pair: VersionOrder;
  floor: VersionOrder;
  /** An upgrade runs a Job, in the first phase if there are phases. */
  hasJob: boolean;
  holdForMs: number;
  deadlineMs: number;
  /** The longest hold that it allows. */
  holdAtMostMs: number;
  /** Percentage of sites where it has one of the `bad` behaviours. */
  badAt: number;
  bad: readonly Behaviour[];
}

const BAD: readonly Behaviour[] = ["unwell", "broken", "refused", "mayfly", "deaf", "unfetched", "forged"];

export function randomVersion(random: Random, bundle: string, seq: number, now: number): Version {
  const floor = random.chance(0.1) ? seq : Math.max(1, seq - random.integer(1, 3));
  const hasJob = random.chance(0.3);
  return {
    bundle,
    version: `1.${seq}.0`,
    digest: sha256Hex(new TextEncoder().encode(`${bundle} ${seq}`)),
    pair: [1, seq],
    floor: [1, floor],
    createdAt: formatTimestamp(now),
    scope: randomScope(random),
    ...(bundle === "web" &&
      random.chance(0.3) && { requires: [{ bundle: "pos", atLeast: `1.${random.integer(1, 3)}.0` }] }),
    hasJob,
    ...(hasJob && random.chance(0.5) && { phases: [{ name: "migrate", noReturn: random.chance(0.5) }] }),
    holdForMs: 1000 * random.integer(1, 20),
    deadlineMs: 1000 * random.integer(30, 200),
    holdAtMostMs: 1000 * random.integer(60, 600),
    badAt: seq === 1 ? 0 : random.pick([0, 0, 3, 10, 30, 100]),
    bad: [random.pick(BAD), random.pick(BAD)],
  };
}

/** Mostly all sites at once. Else the south is left out, or must wait. */
function randomScope(random: Random): Version["scope"] {
  if (random.chance(0.8)) return [{ sites: {} }];
  const north = { sites: { region: "north" } };
  return random.chance(0.4) ? [north] : [north, { sites: {}, after: `${random.integer(1, 10)}m` }];
}

/**
 * Always the same for the same arguments. Values from the hub may break a good version and repair a
 * bad one.
 */
export function behaviourOf({ digest, badAt, bad }: Version, site: string, values = ""): Behaviour {
  const hash = hashOf(digest, site);
  const nature = hash % 100 < badAt ? (bad[(hash >>> 8) % bad.length] ?? "good") : "good";
  if (values === "" || BEFORE_IT_RUNS.has(nature)) return nature;
  const other = hashOf(digest, site, values);
  if (nature !== "good") return other % 3 === 0 ? "good" : nature;
  return other % 200 < badAt ? "unwell" : nature;
}

/** These do not depend on values. */
const BEFORE_IT_RUNS: ReadonlySet<Behaviour> = new Set<Behaviour>(["unfetched", "forged"]);

function hashOf(...texts: readonly string[]): number {
  let hash = 0x811c9dc5;
  for (const text of texts)
    for (let at = 0; at < text.length; at += 1) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
  return (hash ^ (hash >>> 15)) >>> 0;
}

export const REFUSED_WITH: ErrorCode = "signature";
