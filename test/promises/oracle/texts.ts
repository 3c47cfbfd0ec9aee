/** Reads what the commands print. */
import { entriesCounting } from "./counted.ts";
import type { Shown } from "./facts.ts";

/**
 * The run and what has happened to it, from the head of `skerry rollout status`. The first line
 * ends with a headline about the sites, and the second line says what has happened.
 */
export function statusLine({ rollouts }: Shown, rollout: string): string {
  const [first = "", second = ""] = rollouts[rollout]?.split("\n") ?? [];
  const [, run] = /^(\S+ \S+ \S+ \w+:) /.exec(first) ?? [];
  return run === undefined ? first : `${run} ${second}`;
}

/**
 * That line, or one of `skerry rollout watch`. `isByFailures`: the hub has stopped the run by
 * itself.
 */
export function readLine(line: string): { version: string; phase: string; isByFailures: boolean } {
  const [, version = "", phase = ""] = /^\S+ \S+ (\S+) (\w+)/.exec(line) ?? [];
  // A run that waits because of a stop quotes the reason of the run that was stopped.
  const isStopped = (phase === "paused" && !/was (reverted|aborted) in /.test(line)) || phase.startsWith("revert");
  return {
    version,
    phase,
    isByFailures:
      isStopped &&
      /failed(?!\))|no site can show|can run the version|not ready|can become healthy|became unhealthy/.test(line),
  };
}

export interface SiteRow {
  text: string;
  state: string;
  /** By bundle. */
  versions: Map<string, string>;
  why: string;
}

/** Of `skerry site ls`. */
export function siteRow({ sites }: Shown, site: string): SiteRow {
  const text = sites.split("\n").find((line) => line.startsWith(`${site} `)) ?? "";
  const [, state = "", bundles = "", why = "-"] = text.split(/ {2,}/);
  const versions = [...bundles.matchAll(/(\w+) (v[\d.]+)/g)].map(
    ([, bundle = "", version = ""]) => [bundle, version] as const,
  );
  return { text, state, versions: new Map(versions), why };
}

/** The site has failed if `skerry site ls` shows one of these states. */
const FAILED_STATES: ReadonlySet<string> = new Set(["cannot roll back", "rolled back", "refused"]);

/** An entry of `skerry fleet status` is a line with a mark, and the lines indented under it. */
export function entriesOf({ fleet }: Shown): string[] {
  return fleet.match(/^[✗!·] .*(\n {4}.*)*/gm) ?? [];
}

/** `skerry fleet status` names a few sites, and counts the others. */
export function needsYou(shown: Shown, site: string): boolean {
  const list = entriesOf(shown)
    .filter((entry) => !entry.startsWith("·"))
    .join("\n");
  const isCounted = entriesCounting(shown, site).some(({ severity }) => severity !== "notice");
  return names(list, site) || (isCounted && hasFailed(siteRow(shown, site)));
}

function names(text: string, site: string): boolean {
  return new RegExp(`\\b${site}\\b`).test(text);
}

/** A site is also unhealthy, and not only failed, if no version works there after a failure. */
export function hasFailed({ state, why }: SiteRow): boolean {
  return FAILED_STATES.has(state) || (state === "unhealthy" && /failed with|is stuck|cannot roll back/.test(why));
}

/** Whether the list of sites has a remark on the site, or the status of a rollout names it. */
export function isNamed(shown: Shown, site: string): boolean {
  const isInRollout = Object.values(shown.rollouts).some((status) => names(status, site));
  return siteRow(shown, site).why !== "-" || needsYou(shown, site) || isInRollout;
}

/**
 * Whether `skerry fleet status` names the site, or counts it and leaves its reason to `site ls`.
 */
export function isInFleetStatus(shown: Shown, site: string): boolean {
  return names(shown.fleet, site) || (entriesCounting(shown, site).length > 0 && siteRow(shown, site).why !== "-");
}

export function isAllowed({ rollouts }: Shown, rollout: string, verb: string): boolean {
  return new RegExp(`allowed verbs: .*${verb}`).test(rollouts[rollout] ?? "");
}
