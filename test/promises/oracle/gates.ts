/** A gate stays a gate. All waves of these files need all of their sites to be healthy. */
import { isCounted } from "./admission.ts";
import { type Breach, canaryOf, type Facts, IN_FLIGHT_MS, isBroken, isSame, LAST, name } from "./facts.ts";
import { replay } from "./follow.ts";
import type { Wish } from "./intent.ts";
import type { Past } from "./past.ts";

export function* judgeOpenings(facts: Facts): Generator<Breach> {
  const histories = [...(facts.clusters.get("pos")?.values() ?? [])];
  for (const { rollout, at, passed } of facts.openings) {
    if (!histories.some((history) => history.some((held) => isBroken(held, at, at)))) continue;
    const past = replay(facts, at);
    const wish = past.intent.wishes.get(rollout);
    // A file that has gone down may have started a return, which nothing holds up.
    if (wish === undefined || wish.isDown || wish.beneath !== null) continue;
    const broken = past.selected(wish.file).find((site) => waveOf(wish, site) < passed && hasBroken(past, wish, site));
    if (broken === undefined) continue;
    const detail = `${name(wish.file)} has broken at ${broken}`;
    yield { kind: "10: a run goes on, and a site of an earlier wave has broken", detail };
  }
}

function waveOf({ file }: Wish, site: string): number {
  return file.soakMs === undefined || site === canaryOf(file) ? 0 : site === LAST ? 2 : 1;
}

/** The site was healthy on the release in this run, is not any more, and the hub has heard that. */
function hasBroken(past: Past, wish: Wish, site: string): boolean {
  const { file, plannedAt, troubleAcceptedAt } = wish;
  const held = past.history(site, file.bundle).at(-1);
  if (held === undefined || !isSame(held, file) || !isBroken(held, past.now - IN_FLIGHT_MS, past.now)) return false;
  if (troubleAcceptedAt !== undefined && isBroken(held, troubleAcceptedAt, past.now)) return false;
  // The first wave cannot pass without its only site, but a later wave can leave one out.
  const isOfThisRun = held.at >= plannedAt || (site === canaryOf(file) && file.soakMs !== undefined);
  const isHeard = !held.isUnreported && past.lastAt(site, "lose disk") < held.at;
  return isOfThisRun && isHeard && past.selectedSince(site) <= plannedAt && isCounted(past, wish, site);
}
