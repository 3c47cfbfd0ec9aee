import type { SiteChangeView } from "../../../shared/contract/api/site.ts";
import type { StoredEvent } from "../../store/store.ts";
import { type KnownVersions, versionOf } from "../bundles/known-versions.ts";
import { eventView } from "../fleet/fleet-view.ts";

const MAX_CHANGES = 20;
/** An update can cause an event for each of its objects. Its last event is always listed. */
const MAX_STEPS = 12;

const RESULTS: Readonly<Record<string, SiteChangeView["result"]>> = {
  committed: "succeeded",
  failed: "failed",
  reverting: "rolling-back",
  reverted: "rolled-back",
};

/** Joins a site's events into changes of its bundles. Both lists are newest first. */
export function siteChanges(events: readonly StoredEvent[], known: KnownVersions): SiteChangeView[] {
  const changes: SiteChangeView[] = [];
  const last = new Map<string, SiteChangeView>();
  const running = new Map<string, SiteChangeView["to"]>();
  for (const stored of events.toReversed()) {
    const { kind, bundle, digest, at, origin } = stored.event;
    if (bundle === undefined) continue;
    const version = digest === undefined ? undefined : versionOf(digest, known);
    let change = last.get(bundle);
    if (kind === "applying" && version !== undefined) {
      if (change !== undefined && isUnderWay(change)) change.result = "replaced";
      const from = running.get(bundle) ?? null;
      change = { at, bundle, from, to: version, origin: origin ?? null, result: "updating", steps: [] };
      changes.push(change);
      last.set(bundle, change);
    }
    const result = RESULTS[kind];
    // A site can give up a version after it has committed it.
    if (change !== undefined && (isUnderWay(change) || result !== undefined)) {
      if (result !== undefined || change.steps.length < MAX_STEPS) change.steps.push(eventView(stored, known));
      change.result = result ?? change.result;
      if (kind === "reverted" && version !== undefined) change.rolledBackTo = version;
    }
    if (version !== undefined && ["applying", "committed", "reverted"].includes(kind)) running.set(bundle, version);
  }
  return changes.slice(-MAX_CHANGES).toReversed();
}

function isUnderWay({ result }: SiteChangeView): boolean {
  return result === "updating" || result === "rolling-back";
}
