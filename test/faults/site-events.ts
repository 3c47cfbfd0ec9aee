import type { EventKind } from "../../shared/contract/messages/event.ts";
import { formatRef, type KubeObject, refOf } from "../../shared/kubernetes/kube-object.ts";
import type { SoloSite } from "../bench/solo-site.ts";

export interface SiteEvents {
  /** Gaps and duplicates in the events and reports. */
  lost: string[];
  events: SoloSite["events"];
  times(kind: EventKind, of?: { digest?: string; object?: KubeObject; code?: string }): number;
}

/**
 * The events of a site. `times` counts only events after number `from`. Report numbers may start
 * again after a lost `disk`.
 */
export function eventsOf(site: SoloSite, from = 0, disk: "kept" | "lost" = "kept"): SiteEvents {
  const lost: string[] = [];
  const byNumber = new Map<number, string>();
  for (const event of site.batches.flatMap((batch) => batch.events)) {
    const text = JSON.stringify(event);
    if ((byNumber.get(event.number) ?? text) !== text) lost.push(`event ${event.number} came with different content`);
    byNumber.set(event.number, text);
  }
  const highest = lastNumber(site);
  for (let number = 1; number <= highest; number += 1)
    if (!byNumber.has(number)) lost.push(`event ${number} never came`);
  const numbers = site.reports.map((report) => report.number);
  if (disk === "kept" && !numbers.every((number, at) => at === 0 || number > (numbers[at - 1] ?? 0)))
    lost.push(`report numbers ${numbers.join(" ")}`);
  const events = [...byNumber.values()].map((text) => JSON.parse(text) as SoloSite["events"][number]);
  const counted = events.filter(({ number }) => number > from);
  return {
    lost,
    events: counted,
    times: (kind, { digest, object, code } = {}) =>
      counted.filter(
        (event) =>
          event.kind === kind &&
          (digest === undefined || event.digest === digest.slice(0, 32)) &&
          (code === undefined || event.code === code) &&
          (object === undefined || event.object === formatRef(refOf(object))),
      ).length,
  };
}

export function lastNumber(site: SoloSite): number {
  return Math.max(0, ...site.batches.flatMap(({ events }) => events.map(({ number }) => number)));
}

export function notExactlyOnce(events: SiteEvents, expected: readonly (readonly [EventKind, string])[]): string[] {
  return expected.flatMap(([kind, digest]) => {
    const times = events.times(kind, { digest });
    return times === 1 ? [] : [`${kind} of ${digest.slice(0, 8)} was reported ${times} times`];
  });
}
