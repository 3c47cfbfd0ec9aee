/** The reasons that the comparison gives share these sentences and limits. */
import type { SiteSample } from "../../../shared/contract/api/run-status.ts";
import { formatDuration } from "../../../shared/format-duration.ts";
import { formatCount } from "../../../shared/texts/labels.ts";
import { sitesOf } from "../../../shared/texts/site-health.ts";
import { allOf, type Compared, type Reason, type Trouble } from "../model/reason.ts";
import { openWave, type Run } from "../model/run.ts";
import { command, type OwnView } from "./reason-row.ts";

type Described = Compared & Pick<Reason<"suspect">, "wave" | "sites" | "trouble" | "of" | "partial" | "isInherited">;

/**
 * Returns a clause such as `5 of 15 sites in wave "canary" have been offline for 3 h or more since
 * their update to 1.5.0`.
 */
export function describeTrouble(reason: Described, version: string): string {
  const { wave, trouble, bundle = "another bundle", seconds = 0, times = 0, partial, isInherited } = reason;
  const sites = `${partial ? "too many sites" : sitesOf(reason.sites.count, reason.of)} in wave "${wave}"`;
  const isOne = !partial && reason.sites.count === 1;
  const have = isOne ? "has" : "have";
  const long = seconds < 60 ? "" : ` for ${formatDuration(seconds)} or more`;
  const amount = times < 2 ? long : ` ${times} times or more`;
  const clauses: Record<Trouble, string> = {
    broken: `${sites} ${have} been unhealthy${amount}`,
    harm: `${bundle} has been unhealthy${amount} at ${sites}`,
    silence: `${sites} ${have} been offline${amount}`,
    restarts: `${sites} ${have} restarted${amount}`,
  };
  const update = `${isOne ? "its" : "their"} update to ${isInherited ? "an earlier version that did not complete" : version}`;
  return `${clauses[trouble]} since ${update}`;
}

/**
 * For example: `That happened to 1 of 282 other sites, and normally happens to 1 site in 200`.
 */
export function describeBaseline({ kind, others, usualOneIn }: Compared & Pick<Reason, "kind">): string | null {
  const [unhealthy, usual] = [others?.unhealthy, usualOneIn].map((count) => count?.toLocaleString("en"));
  const parts = [
    others !== undefined && others.of > 0 && `happened to ${unhealthy} of ${formatCount(others.of, "other site")}`,
    usual !== undefined && `normally happens to 1 site in ${usual}`,
  ].filter(Boolean);
  const sentences = parts.length === 0 ? [] : [`That ${parts.join(", and ")}`];
  // A person with a limited role sees no figures of the comparison, not even `others`.
  if (kind === "suspect" && others !== undefined && usualOneIn === undefined)
    sentences.push("The hub has too little history of this fleet to tell whether that is usual");
  return sentences.length === 0 ? null : sentences.join(". ");
}

/** The comparison is about the whole fleet. Returns null if the person sees all of it. */
export function limitTrouble(
  { bundle, sites: troubled }: Pick<Described, "bundle" | "sites">,
  own: OwnView,
): { bundle?: string; sites: SiteSample } | null {
  const sees = (site: string): boolean => (bundle === undefined ? own.seesSite(site) : own.seesBundle(bundle, site));
  if (sees("") && own.part(null) === null) return null;
  const { first } = own.sites(null).among(troubled);
  const sites = allOf(first.filter(({ site }) => sees(site)));
  return sites.count === 0 || bundle === undefined ? { sites } : { bundle, sites };
}

/** `resume` accepts trouble, but does not let the open wave pass without its `success`. */
export function stepPastTrouble(run: Run, heldBy: readonly Reason[]): string {
  return heldBy.some(({ kind }) => kind === "too-few-healthy")
    ? stepPastSites(run)
    : `To go on anyway, run ${command("resume", run)}`;
}

/** Says how to go on if the version is not the reason why sites of the open wave are unhealthy. */
export function stepPastSites(run: Run): string {
  const open = run.plan.waves[openWave(run) ?? -1]?.name ?? null;
  return `To go on without these sites, run ${command("promote", run, open)}, which ends the open wave`;
}
