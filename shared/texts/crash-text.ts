import type { Crash, CrashCounts, CrashesView } from "../contract/api/crashes.ts";
import type { BundleView } from "../contract/api/fleet.ts";
import type { SiteObjectList } from "../contract/api/site.ts";
import { formatCount, formatMinute, type Label } from "./labels.ts";
import { sitesOf } from "./site-health.ts";

/** The web UI, the command line, events and alerts share these sentences about crashes. */

type KubeObject = SiteObjectList["bundles"][number]["objects"][number];
type CrashFacts = CrashCounts &
  Pick<CrashesView, "bundle" | "version" | "verdict" | "replaces" | "partial" | "holdsLateSites">;

export function crashTitle({ bundle, version, verdict, replaces, before }: CrashFacts): string {
  if (verdict === "watched") return `${bundle} ${version} has not shown yet that it fixes the crashes of ${replaces}`;
  if (before === null) return `${bundle} ${version} keeps crashing`;
  return verdict === "blamed" ? `${bundle} ${version} crashes more than before` : `Crashes of ${bundle} have risen`;
}

/** Says which version crashes, how often, where, since when and why, and how it was before. */
export function crashSentences(facts: CrashFacts): string {
  const { bundle, version, verdict, crashes, sites, of, unknown, since, cause, partial } = facts;
  const period = `since ${formatMinute(since)}`;
  const why = cause === null ? "" : `, ${causeText(cause, sites)}`;
  const sentences = [
    crashes === 0
      ? `${bundle} ${version} runs at ${formatCount(of, "site")}, and has not crashed there ${period}`
      : `${bundle} ${version} has crashed ${timesText(crashes)} at ${sitesOf(sites, of)} ${period}${why}`,
    crashes > 0 && pastText(facts),
    partial && "Only your sites are counted",
    verdict !== "watched" &&
      !partial &&
      of + unknown < 3 &&
      `Only ${of + unknown === 1 ? "one site runs" : "two sites run"} it, so the cause may be a faulty machine`,
    unknown > 0 && `The crashes of ${formatCount(unknown, "further site")} are unknown`,
    facts.holdsLateSites && "No late site catches up to it",
  ];
  return sentences.flatMap((sentence) => (sentence ? `${sentence}.` : [])).join(" ");
}

/** Says what has happened, in the order in which the sentences are shown. */
export function crashDetails(view: CrashesView): string {
  return [crashSentences(view), ...view.inCommon.map((trait) => `In common: ${trait.words}.`)].join(" ");
}

function causeText(cause: NonNullable<CrashCounts["cause"]>, sites: number): string {
  return `${2 * cause.sites > sites ? "mostly" : "for example"} ${crashText(cause)}`;
}

function pastText({ before, replaces, of }: CrashFacts): string {
  const past = replaces === undefined ? "this version" : `the crashes of ${replaces} began`;
  if (before === null) return `No crashes were counted before ${past}, so there is nothing to compare with`;
  const had = `${of === 1 ? "this site" : "these sites"} had ${crashCount(before.crashes)}`;
  if (before.isAsLong) return `In the same length of time before ${past}, ${had}`;
  return `Before ${past}, ${had}, but ${of === 1 ? "it has" : "they have"} only a short history`;
}

/** For example: `OOMKilled in shop/till`. */
export function crashText({ workload, reason, exitCode, detail }: Crash): string {
  const texts: Record<string, string> = {
    Error: `with exit code ${exitCode}`,
    ProbeFailed: "after a failed probe",
    JobFailed: "with a failed Job",
    Evicted: "with an eviction",
  };
  const more = [detail, reason === "JobFailed" && exitCode !== 0 && `exit code ${exitCode}`].filter(Boolean).join(", ");
  return `${texts[reason] ?? reason} in ${workload.split(" ").at(-1)}${more && ` (${more})`}`;
}

/** Returns the last crash of the running version, if that is less than a day old. */
export function recentCrash(crashes: BundleView["crashes"]): NonNullable<BundleView["crashes"]>["last"] {
  return crashes !== undefined && crashes.lastDay > 0 && crashes.last?.version === undefined ? crashes.last : undefined;
}

export function crashCount(count: number): string {
  return count === 0 ? "no crash" : count === 1 ? "1 crash" : `${plain(count)} crashes`;
}

/**
 * Kubernetes calls a workload ready between two crashes, and progressing while it restarts. Returns
 * the label that replaces these, or null. `crash` is the bundle's last crash in the last day.
 */
export function crashingLabel(
  { apiVersion, kind, namespace, name, health, pods }: KubeObject,
  crash: Crash | undefined,
): (Label & { tone: "bad" | "warn" }) | null {
  if (health === "failed") return null;
  const hasCrashed = crash?.workload === `${apiVersion} ${kind} ${namespace}/${name}`;
  const isLooping = pods?.some((pod) => pod.restarts > 0 && (hasCrashed || pod.health === "failed"));
  if (isLooping && health === "progressing") return { text: "unhealthy", icon: "bang", tone: "bad" };
  if (hasCrashed && crash.reason === "JobFailed") return { text: "a Job has failed", icon: "bang", tone: "warn" };
  return hasCrashed
    ? { text: health === "healthy" ? "runs, but has crashed" : "has crashed", icon: "bang", tone: "warn" }
    : null;
}

export function timesText(count: number): string {
  return count === 1 ? "once" : `${plain(count)} times`;
}

function plain(count: number): string {
  return count.toLocaleString("en");
}
