import { type Breach, isOlder, isSame, name, type Shown } from "./facts.ts";
import type { Past } from "./past.ts";

/** Promise 6: what people are shown is true in the clusters whose reports arrive. */
export function* judgeTexts(past: Past): Generator<Breach> {
  const { clusters, silent, shown } = past.facts;
  for (const site of clusters.keys()) {
    const as = silent.has(site) ? null : falseState(past, site);
    if (as !== null)
      yield { kind: `6: a site is shown ${as}, and that is not true`, detail: siteRow(shown, site).text };
  }
  for (const [rollout, { release, sites }] of past.wishes) {
    const detail = statusLine(shown, rollout);
    const isNotBack = (site: string) => {
      const owed = past.returns.get(site);
      return !silent.has(site) && isSame(owed?.from, release) && !owed?.mayStay;
    };
    if (/ (\d+) of \1 back/.test(detail) && !detail.includes("cannot go back") && sites.some(isNotBack))
      yield { kind: "6: all sites are shown as back, and are not", detail };
    const [, version, healthy = 0] = / (v\d+) completed: (\d+) of/.exec(detail) ?? [];
    const having = sites.filter((site) => silent.has(site) || past.history(site).at(-1)?.version === version);
    if (Number(healthy) > having.length) yield { kind: "6: more sites are shown with a version than run it", detail };
  }
  if (/^paused /m.test(shown.fleet) !== (past.fleetPausedAt !== null))
    yield { kind: "6: the pause of the fleet is shown wrongly", detail: "" };
}

function falseState(past: Past, site: string): string | null {
  const { condition, version, why } = siteRow(past.facts.shown, site);
  const history = past.history(site);
  const last = history.at(-1);
  const isHealthy = last?.healthyAt != null;
  const wish = past.wishFor(site);
  const isBarred = wish !== undefined && past.cannotRun(site, wish.release);
  const isOutOfScope = past.facts.signed.get(wish?.release.version ?? "")?.notFor === site;
  const isThere = wish !== undefined && wish.stop === null && isSame(last, wish.release) && isHealthy;
  const isLeftBehind = past.returns.has(site) || (why.includes("cannot go back") && past.doubted.has(name(last)));
  const hasFailed = history.some((held) => held.hasFailed) || (isBarred && !isOutOfScope) || isLeftBehind;
  const newerThan = /newer version than (v\d+)/.exec(why)?.[1];
  // An agent that has lost its disk does not know what the cluster still runs.
  const hasLostDisk = past.facts.deeds.some((deed) => deed.did === "lose disk" && deed.site === site);
  if (version !== last?.version && !(hasLostDisk && version === undefined)) return "with a version";
  if (condition === "healthy" && !isHealthy) return "as healthy";
  if (condition === "failed" && (isThere || !hasFailed)) return "as failed";
  if (newerThan !== undefined && !isOlder(newerThan, last?.version ?? "v0")) return "as ahead";
  const isOnItsWay =
    (condition === "moving" && !isBarred && !why.includes("waits")) ||
    /^(installs|has installed|has not confirmed)/.test(why);
  return past.facts.isAtRest && isOnItsWay ? "as on its way" : null;
}

/** `skerry fleet status` names a few sites, and counts the others. */
export function needsYou(shown: Shown, site: string): boolean {
  const list = shown.fleet.split("needs you:")[1] ?? "";
  return list.includes(site) || (/ and \d+ more/.test(list) && siteRow(shown, site).condition === "failed");
}

/** The first line of `skerry rollout status`. */
export function statusLine({ rollouts }: Shown, rollout: string): string {
  return rollouts[rollout]?.split("\n")[0] ?? "";
}

/** Of `skerry site ls`. */
export function siteRow(
  { sites }: Shown,
  site: string,
): { text: string; condition: string; version: string | undefined; why: string } {
  const text = sites.split("\n").find((line) => line.startsWith(`${site} `)) ?? "";
  const [, condition = "", bundles = "", why = "-"] = text.split(/ {2,}/);
  return { text, condition, version: /^pos (v\d+)/.exec(bundles)?.[1], why };
}
