/** These functions name sites in the sentences about a run. */

import type { Failure, SiteSample } from "../../../shared/contract/api/run-status.ts";
import { downloadsImages } from "../../../shared/contract/documents/rollout.ts";
import { listFirst } from "../../../shared/list-first.ts";
import { isOrAre, sitesOf } from "../../../shared/texts/site-health.ts";
import type { DeferredSite, NotCounted } from "../model/reason.ts";
import { MAX_NAMES, type Sentence } from "./sentences.ts";
import { rowOfWait } from "./site-waits.ts";

export function updatedSites(
  healthy: number,
  of: number,
  details: { removes: boolean; hasOtherTrouble: boolean },
): string {
  const sites = sitesOf(healthy, of);
  return details.removes
    ? `${sites} ${healthy === 1 ? "has" : "have"} removed the bundle`
    : `${sites} ${isOrAre(healthy)} updated${details.hasOtherTrouble ? "" : " and healthy"}`;
}

export function waitingFor(sites: SiteSample): Sentence {
  return aboutSample(sites, withOutcome, (names) => `The run waits for ${names}`);
}

export function notCounted({ offline, held, deferred }: NotCounted): Sentence[] {
  return [
    sitesAre(offline, withNote, "offline"),
    held.first.every(({ note }) => note === "owner") && held.first.length === held.count
      ? sitesAre(held, ({ site }) => site, `waiting for ${held.count === 1 ? "its owner" : "their owners"}`)
      : sitesAre(held, withNote, "held"),
    sitesAre(deferred, withWait, "deferred"),
  ];
}

export function sitesAre(sites: SiteSample, describe: (site: Failure) => string, state: string): Sentence {
  return aboutSample(sites, describe, (names) => `${names} ${isOrAre(sites.count)} ${state}`);
}

export function aboutSample(
  { first, count }: SiteSample,
  nameOf: (site: Failure) => string,
  describe: (names: string) => string,
): Sentence {
  const sites = first.slice(0, MAX_NAMES).map(({ site }) => site);
  return count > 0 && { text: describe(firstOf(first.map(nameOf), count)), sites };
}

export function withNote({ site, note }: Failure): string {
  return note === undefined ? site : `${site} (${note})`;
}

export function withCode({ site, code }: Failure): string {
  return `${site} (${code})`;
}

function withWait(deferred: DeferredSite): string {
  const row = rowOfWait(deferred);
  const awaited = row?.outcome === "deferred" ? row.awaited : null;
  return awaited === null ? deferred.site : `${deferred.site} (waiting for ${awaited})`;
}

export function hasBegun({ outcome }: Failure): boolean {
  return outcome === "applying" || outcome === "verifying";
}

export function withOutcome(progress: Failure): string {
  const { site, note, node, outcome } = progress;
  if (note === "node-down") return `${site} (its node ${node} is not ready)`;
  if (note === "disconnected") return `${site} (not connected${hasBegun(progress) ? "" : ", soon counted as offline"})`;
  if (note === "owner") return `${site} (waiting for its owner)`;
  if (outcome === "timedOut") return `${site} (timed out)`;
  return `${site} (${note ?? (downloadsImages(progress) ? "downloading images" : outcome)})`;
}

export function firstOf(items: readonly string[], count: number = items.length): string {
  return listFirst(items, MAX_NAMES, count);
}
