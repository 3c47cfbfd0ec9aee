import { type Breach, isOlder, isSame, name, type Release } from "./facts.ts";
import type { Past } from "./past.ts";
import { needsYou, siteRow, statusLine } from "./texts.ts";

/** All sites are back, and have had more time than they need. */
export function* judgeRest(past: Past): Generator<Breach> {
  const { shown, signed } = past.facts;
  for (const [site, { from, to, mayStay, isUnchanged }] of past.returns) {
    const detail = `${site} stays on ${name(from)}`;
    // It may wait for people if they went down from all that it ran before, or its data is newer.
    const migrated = past.history(site).findLast(({ hasMigrated }) => hasMigrated)?.version ?? "v0";
    const isDoubtful = (release: Release) => past.doubted.has(name(release)) || isOlder(release.version, migrated);
    const isLeftToPeople = to.every(isDoubtful) && needsYou(shown, site);
    if (to.length > 0 && !mayStay && !isLeftToPeople) yield { kind: "1: a site stays on a reverted version", detail };
    const wish = past.wishFor(site);
    const isWantedAgain = wish?.release.version === from.version && wish.stop?.by !== "revert";
    if (to.length === 0 && !isUnchanged && !isWantedAgain && !needsYou(shown, site))
      yield { kind: "1: a site that may not go back does not need you", detail };
  }
  for (const [rollout, wish] of past.wishes) {
    const detail = statusLine(shown, rollout);
    if (!past.isStaged(wish) && detail.includes(`waiting for rollout ${wish.after}`)) continue;
    if (signed.get(wish.release.version)?.requires && detail.includes("deferred")) continue;
    if (!/ (completed|reverted|paused|aborted)\b/.test(detail)) yield { kind: "5: a run does not end", detail };
    // A person lifts it for one run, so it may hold again after an edit.
    const isFleetPaused = past.fleetPausedAt !== null && (!wish.passesFleet || detail.includes(" paused: by "));
    if (isFleetPaused || (wish.stop ?? wish.pause ?? wish.badFile) !== null) continue;
    if (detail.includes(" paused")) yield { kind: "5: a run stays paused, and nobody wants that", detail };
    for (const site of wish.sites) yield* judgeArrival(past, site, wish.release);
  }
}

/** Nothing that people did keeps the release of the file from this site. */
function* judgeArrival(past: Past, site: string, release: Release): Generator<Breach> {
  const history = past.history(site);
  if (isSame(history.at(-1), release) || past.facts.signed.get(release.version)?.notFor === site) return;
  const detail = `${site} runs ${name(history.at(-1))}, not ${name(release)}`;
  const hasFailed = history.some((held) => held.hasFailed && isSame(held, release));
  if (!hasFailed && !past.cannotRun(site, release) && !isSame(past.kept.get(site)?.from, release))
    yield { kind: "2: a site does not end on the version of the file", detail };
  else if (siteRow(past.facts.shown, site).why === "-")
    yield { kind: "2: a site stays behind without a reason", detail };
}

/** People have repaired the sites, and have tried all commands that let a rollout go on. */
export function* judgeRecovery(past: Past): Generator<Breach> {
  const wish = past.wishes.get("pos");
  // No command starts a file that is refused.
  if (wish === undefined || !past.isStaged(wish) || wish.badFile?.next) return;
  const { release, sites } = wish;
  const { notFor } = past.facts.signed.get(release.version) ?? {};
  const behind = sites.filter((site) => site !== notFor && !isSame(past.history(site).at(-1), release));
  // A site that may not run it can hold up the others.
  if (behind.length > 0 && !behind.some((site) => past.cannotRun(site, release)))
    yield {
      kind: "5: a repaired fleet does not get the version",
      detail: `${name(release)} is not at ${behind.join(", ")}`,
    };
}
