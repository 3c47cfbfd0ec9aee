import type { AgentStore, BundleState, Revision } from "../../../agent/store/store.ts";
import type { Start } from "../../../agent/target/start-checks.ts";
import { stringifySorted } from "../../../shared/contract/documents/canonical-json.ts";
import { compareVersionOrder, type VersionOrder } from "../../../shared/contract/documents/schema-types.ts";
import type { AssignmentSet } from "../../../shared/contract/messages/assignment.ts";
import type { SiteEvent } from "../../../shared/contract/messages/event.ts";
import { hashValues } from "../../../shared/render/values-hash.ts";
import type { Facts } from "./facts.ts";

interface SiteTruth {
  lastTaken: readonly [number, number];
  /** By bundle: the highest pair and floor that were committed. They survive a lost disk. */
  marks: Map<string, { pair: VersionOrder; floor: VersionOrder }>;
  /** Events without acknowledgement, by number. */
  events: Map<number, SiteEvent>;
  /** `run digest values record` of each retry. */
  retried: Set<string>;
  /** By set number: which items may begin. */
  sets: Map<string, ReadonlySet<string>>;
}

/** Checks what sites are told and do. */
export class SiteChecks {
  private readonly fail: Facts["fail"];
  /** An event of a site, as the hub has it. */
  private readonly stored: (site: string, number: number) => SiteEvent | undefined;
  private readonly sites = new Map<string, SiteTruth>();

  constructor(fail: Facts["fail"], stored: SiteChecks["stored"]) {
    this.fail = fail;
    this.stored = stored;
  }

  assignmentStored(site: string, set: AssignmentSet): void {
    const { sets } = this.site(site);
    const begun = set.items.filter(({ ended }) => ended !== true);
    const items = begun.map((item) => itemKey({ ...item, values: hashValues(item.values) }));
    // A restored hub may use a number twice before it detects the restore.
    sets.set(numberOf(set), new Set([...(sets.get(numberOf(set)) ?? []), ...items]));
  }

  assignmentPublished(site: string, set: AssignmentSet): void {
    if (!this.site(site).sets.has(numberOf(set)))
      this.fail("stored", `${site} gets set ${numberOf(set)}, which is not stored`, [site]);
  }

  assignmentAccepted(site: string, set: AssignmentSet): void {
    const truth = this.site(site);
    const [term, number] = truth.lastTaken;
    if (set.term < term || (set.term === term && set.number <= number))
      this.fail("numbers", `${site} accepts set ${numberOf(set)} after ${term}.${number}`, [site]);
    truth.lastTaken = [set.term, set.number];
  }

  updateStarted(
    site: string,
    bundle: string,
    about: { decision: Start; hold: BundleState | null; set: AssignmentSet | null },
  ): void {
    const { decision, hold, set } = about;
    const { state, run, reason } = decision;
    const truth = this.site(site);
    const items = set === null ? undefined : truth.sets.get(numberOf(set));
    if (items?.has(itemKey({ bundle, ...state })) !== true)
      this.fail("authorised", `${site} starts ${state.version}, which its stored set does not say`, [site, run]);
    this.checkFloor(site, bundle, state, hold);
    if (reason !== "retry") return;
    const key = `${run} ${state.digest} ${state.values} ${state.record}`;
    if (truth.retried.has(key))
      this.fail("retryOnce", `${site} retries ${state.version} for ${run} a second time`, [site, run]);
    truth.retried.add(key);
  }

  revisionCommitted(site: string, bundle: string, { pair, floor }: Revision): void {
    const { marks } = this.site(site);
    const held = marks.get(bundle);
    marks.set(bundle, {
      pair: held !== undefined && compareVersionOrder(held.pair, pair) > 0 ? held.pair : pair,
      floor: held !== undefined && compareVersionOrder(held.floor, floor) > 0 ? held.floor : floor,
    });
  }

  diskLost(site: string): void {
    const truth = this.site(site);
    truth.lastTaken = [0, 0];
    truth.events.clear();
    truth.retried.clear();
  }

  /** Records events that the site sends, and checks acknowledged ones. */
  watchStore(site: string, cache: AgentStore): AgentStore {
    return {
      ...cache,
      nextEventBatch: (max) => {
        const events = cache.nextEventBatch(max);
        for (const event of events) this.site(site).events.set(event.number, event);
        return events;
      },
      acknowledge: (confirmed, at) => {
        const renumbered = confirmed.event > cache.counters().event;
        cache.acknowledge(confirmed, at);
        this.confirmed(site, renumbered ? 0 : confirmed.event);
        if (renumbered) this.site(site).events.clear();
      },
    };
  }

  /** The hub must have each event that the site deletes. */
  private confirmed(site: string, upTo: number): void {
    const { events } = this.site(site);
    for (const [number, event] of events) {
      if (number > upTo) continue;
      const stored = this.stored(site, number);
      if (stored === undefined || stringifySorted(stored) !== stringifySorted(event))
        this.fail(
          "events",
          `${site} deletes event ${number} (${event.kind}), and the hub has ${stored?.kind ?? "none"}`,
          [site],
        );
      events.delete(number);
    }
  }

  private checkFloor(site: string, bundle: string, state: Revision, hold: BundleState | null): void {
    const marks = this.site(site).marks.get(bundle);
    if (marks === undefined || compareVersionOrder(state.pair, marks.floor) >= 0) return;
    if (hold?.committed?.digest === state.digest) return;
    const forbids = hold?.committed !== null && compareVersionOrder(marks.floor, hold?.committed.pair ?? [0, 0]) === 0;
    if (hold?.previous?.digest === state.digest && !forbids) return;
    this.fail("floor", `${site} starts ${state.version}, and its floor is ${marks.floor.join(".")}`, [site]);
  }

  private site(id: string): SiteTruth {
    const known = this.sites.get(id);
    if (known !== undefined) return known;
    const fresh = { lastTaken: [0, 0] as const, marks: new Map(), events: new Map(), retried: new Set<string>() };
    const truth: SiteTruth = { ...fresh, sets: new Map() };
    this.sites.set(id, truth);
    return truth;
  }
}

function numberOf({ term, number }: AssignmentSet): string {
  return `${term}.${number}`;
}

function itemKey({
  bundle,
  digest,
  values,
  record,
}: {
  bundle: string;
  digest: string;
  values: string;
  record: number;
}) {
  return `${bundle} ${digest} ${values} ${record}`;
}
