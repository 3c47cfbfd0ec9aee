import { markRestored } from "../../../hub/admin/restore-command.ts";
import type { BundleCrashes } from "../../../hub/features/crashes/crash-entry.ts";
import type { Site } from "../../../hub/fleet/site.ts";
import type { EndedFault, TroubleTimes } from "../../../hub/fleet/trouble-times.ts";
import type { JoinBatch, StoredJoinRequest } from "../../../hub/joins/join-batch.ts";
import type { Session } from "../../../hub/people/session.ts";
import type { ArchivedRun } from "../../../hub/rollout/model/archived-run.ts";
import type { SeenRollout } from "../../../hub/rollout/model/seen-rollout.ts";
import type { SiteProgress } from "../../../hub/rollout/model/site-progress.ts";
import type { StoredRun } from "../../../hub/rollout/model/stored-run.ts";
import type { AlertState } from "../../../hub/store/alert-state.ts";
import type {
  CommitStatus,
  ConnectionChange,
  Meta,
  Notice,
  Person,
  SiteAssignment,
  Store,
  StoredDiff,
  StoredEvent,
  StoredRecord,
  StoredState,
  Writer,
} from "../../../hub/store/store.ts";
import { chainRows, NO_ROWS } from "../../../shared/audit/chain.ts";
import type { AuditEntry, AuditRow } from "../../../shared/audit/entry.ts";
import { AppError } from "../../../shared/errors.ts";
import { type Journal, noJournal, type SignedDocument } from "../../../shared/ports.ts";
import type { ProcessIdentity } from "../../../shared/process/process-identity.ts";
import { FakeMachine } from "../../support/machine.ts";

/** Values are replaced, never changed in place. */
interface State {
  meta: Meta;
  lease: { epoch: number; holder: string; boot: string; until: number; ms: number };
  people: Map<string, Person>;
  sites: Map<string, Site>;
  runs: Map<string, { run: StoredRun["run"]; sites: Map<string, SiteProgress> }>;
  archive: Map<string, ArchivedRun>;
  assignments: Map<string, SiteAssignment>;
  statuses: Map<string, CommitStatus>;
  crashes: Map<string, BundleCrashes>;
  alerts: AlertState;
  trouble?: TroubleTimes | undefined;
  rollouts: Map<string, SeenRollout>;
  diffs: Map<string, StoredDiff>;
  joinBatches: Map<string, JoinBatch>;
  joinRequests: Map<string, StoredJoinRequest>;
  roots: Map<number, SignedDocument>;
  records: Map<string, StoredRecord>;
  sessions: Map<string, Session>;
  audit: AuditRow[];
  /** Oldest first; none is ever forgotten. */
  events: StoredEvent[];
  connections: Map<string, ConnectionChange & { site: string }>;
  faults: Map<string, EndedFault>;
  /** By site and number. */
  known: Map<string, StoredEvent>;
}

export interface MemoryStore extends Store {
  /** Content that the checks of the simulation read. */
  readonly holds: {
    /** Of the newest lease. */
    epoch(): number;
    set(site: string): SiteAssignment["set"] | undefined;
    event(site: string, number: number): StoredEvent["event"] | undefined;
  };
  /**
   * Copies the content. The returned function restores the copy, with `isMarked` as after
   * `skerry-hub restore`.
   */
  backup(): (isMarked: boolean) => void;
}

/**
 * The hub's store without SQLite, for the simulation: it commits at each step of a story, copies
 * the whole store for a backup, and reads single rows in its checks. `test/contract/store/` holds
 * it to the real one. A kill is played by a `journal` that throws.
 */
export function memoryStore({
  journal = noJournal,
  machine = new FakeMachine(),
  copy: out = cloned,
}: {
  journal?: Journal;
  machine?: ProcessIdentity;
  /** Copies each batch before it is stored. */
  copy?: <T>(value: T) => T;
} = {}): MemoryStore {
  // Only a journal can end a transaction half-way. Without one there is nothing to roll back, and
  // no need to copy the maps.
  const isKilled = journal !== noJournal;
  const own = <K, V>(map: Map<K, V>) => (isKilled ? new Map(map) : map);
  let state: State = {
    meta: { term: 1, restored: null },
    lease: { epoch: 0, holder: "", boot: "", until: 0, ms: 0 },
    people: new Map(),
    sites: new Map(),
    runs: new Map(),
    archive: new Map(),
    assignments: new Map(),
    statuses: new Map(),
    crashes: new Map(),
    alerts: { alerts: [], pending: {} },
    rollouts: new Map(),
    diffs: new Map(),
    joinBatches: new Map(),
    joinRequests: new Map(),
    roots: new Map(),
    records: new Map(),
    sessions: new Map(),
    audit: [],
    events: [],
    connections: new Map(),
    faults: new Map(),
    known: new Map(),
  };
  const transaction = transactions<State>(journal, {
    get: () => state,
    set: (other) => {
      state = other;
    },
    copy: (from) => ({
      meta: from.meta,
      lease: from.lease,
      people: own(from.people),
      sites: own(from.sites),
      runs: own(from.runs),
      archive: own(from.archive),
      assignments: own(from.assignments),
      statuses: own(from.statuses),
      crashes: own(from.crashes),
      alerts: from.alerts,
      trouble: from.trouble,
      rollouts: own(from.rollouts),
      diffs: own(from.diffs),
      joinBatches: own(from.joinBatches),
      joinRequests: own(from.joinRequests),
      roots: own(from.roots),
      records: own(from.records),
      sessions: own(from.sessions),
      audit: from.audit,
      events: isKilled ? [...from.events] : from.events,
      connections: own(from.connections),
      faults: own(from.faults),
      known: own(from.known),
    }),
  });
  const add = (site: string, at: number, event: StoredEvent["event"]) => {
    const key = `${site} ${event.number}`;
    if (state.known.has(key)) return;
    const stored = { row: state.events.length + 1, site, at, event };
    state.known.set(key, stored);
    state.events.push(stored);
  };

  const tell = ({ at, event }: Notice) => {
    const number = state.events.filter(({ site }) => site === "").length + 1;
    add("", at, { ...event, number });
  };
  const record = (entries: readonly AuditEntry[] = []) => {
    state.audit = [...state.audit, ...chainRows(state.audit.at(-1) ?? NO_ROWS, entries)];
  };
  const refuseFenced = (epoch: number) => {
    if (epoch !== state.lease.epoch) throw new AppError("fenced", `another hub took over: epoch ${state.lease.epoch}`);
  };
  const isHeld = (asks: string) => {
    const { holder, boot, until, ms } = state.lease;
    const left = until - machine.now();
    return holder !== asks && boot === machine.boot && !machine.isGone(holder) && left > 0 && left <= ms;
  };
  const writer = (epoch: number): Writer => ({
    epoch,
    commit: async (effect, given) => {
      const batch = out(given);
      transaction(`store.${effect}`, () => {
        refuseFenced(epoch);
        state.meta = batch.meta ?? state.meta;
        if (batch.root !== undefined) state.roots.set(batch.root.number, batch.root.document);
        for (const record of batch.records ?? []) state.records.set(record.site, record);
        for (const site of batch.sites ?? []) state.sites.set(site.id, site);
        for (const { run, sites } of batch.runs ?? []) {
          const before = state.runs.get(run.id);
          const plan = before?.run.plan ?? run.plan;
          const rows = own(before?.sites ?? new Map<string, SiteProgress>());
          for (const [site, progress] of sites) rows.set(site, progress);
          state.runs.set(run.id, { run: { ...run, plan }, sites: rows });
        }
        for (const run of batch.archive ?? []) state.archive.set(run.id, run);
        for (const id of batch.unarchived ?? []) state.archive.delete(id);
        for (const assignment of batch.assignments ?? []) state.assignments.set(assignment.site, assignment);
        if (batch.alerts !== undefined) state.alerts = batch.alerts;
        if (batch.trouble !== undefined) state.trouble = batch.trouble;
        for (const each of batch.crashes ?? []) state.crashes.set(each.bundle, each);
        for (const status of batch.statuses ?? []) state.statuses.set(status.rollout, status);
        for (const diff of batch.diffs ?? []) state.diffs.set(`${diff.run} ${diff.hash}`, diff);
        for (const [key, { run }] of state.diffs) if (batch.obsoleteDiffs?.includes(run)) state.diffs.delete(key);
        for (const rollout of batch.rollouts ?? []) state.rollouts.set(rollout.name, rollout);
        for (const { site, at, event } of batch.events ?? []) add(site, at, event);
        for (const notice of batch.notices ?? []) tell(notice);
        for (const change of batch.connections ?? []) {
          const key = `${change.site} ${change.at}`;
          if (!state.connections.has(key)) state.connections.set(key, change);
        }
        for (const fault of batch.faults ?? []) {
          const key = `${fault.site} ${fault.until} ${fault.cause} ${fault.bundle}`;
          if (!state.faults.has(key)) state.faults.set(key, fault);
        }
        record(batch.audit);
        for (const session of batch.sessions ?? []) state.sessions.set(session.id, session);
        for (const id of batch.endedSessions ?? []) state.sessions.delete(id);
        for (const joins of batch.joinBatches ?? []) state.joinBatches.set(joins.name, joins);
        for (const request of batch.joinRequests ?? []) state.joinRequests.set(request.id, request);
        for (const id of batch.obsoleteJoinRequests ?? []) state.joinRequests.delete(id);
        for (const name of batch.obsoleteJoinBatches ?? []) {
          state.joinBatches.delete(name);
          for (const [id, { file }] of state.joinRequests) if (file?.batch === name) state.joinRequests.delete(id);
        }
      });
    },
    renew: async (ms) =>
      transaction("lease.renew", () => {
        refuseFenced(epoch);
        state.lease = { ...state.lease, until: machine.now() + ms, ms };
      }),
    release: async () =>
      transaction("lease.release", () => {
        if (epoch === state.lease.epoch) state.lease = { ...state.lease, until: 0 };
      }),
  });

  return {
    load: async () => structuredClone(loaded(state)),
    run: async (id) => {
      const found = state.runs.get(id);
      return found === undefined ? null : structuredClone({ run: found.run, sites: [...found.sites] });
    },
    acquireLease: async (holder, ms) => {
      if (isHeld(holder)) return null;
      return transaction("lease.take", () => {
        const epoch = state.lease.epoch + 1;
        state.lease = { epoch, holder, boot: machine.boot, until: machine.now() + ms, ms };
        return writer(epoch);
      });
    },
    findPerson: async (hash) => [...state.people.values()].find((person) => person.hash === hash) ?? null,
    listPeople: async () => byKey(state.people),
    createToken: async (person, notice, audit) =>
      transaction("store.admit", () => {
        if (state.people.has(person.name)) throw new AppError("busy", `${person.name} has a token already`);
        state.people.set(person.name, person);
        tell(notice);
        record(audit);
      }),
    revokeToken: async (name, notice, audit) =>
      transaction("store.dismiss", () => {
        const known = state.people.delete(name);
        if (known) tell(notice);
        if (known) record(audit);
        return known;
      }),
    markTokenUsed: async (hash, usedAt) =>
      transaction("store.token-used", () => {
        for (const [name, person] of state.people)
          if (person.hash === hash) state.people.set(name, { ...person, usedAt });
      }),
    audit: async ({ before = Number.MAX_SAFE_INTEGER, limit }) =>
      structuredClone(
        state.audit
          .filter(({ number }) => number < before)
          .toReversed()
          .slice(0, limit),
      ),
    diff: async (run, hash) => structuredClone(state.diffs.get(`${run} ${hash}`)?.diff ?? null),
    events: async ({ site, before = Number.MAX_SAFE_INTEGER, limit }) =>
      structuredClone(
        state.events
          .filter((stored) => stored.row < before && (site === undefined || stored.site === site))
          .toReversed()
          .slice(0, limit),
      ),
    eventsCutAt: async (site) => {
      const bySite = Map.groupBy(
        state.events.filter((stored) => (site ?? stored.site) === stored.site),
        (stored) => stored.site,
      );
      const times = [...bySite.values()].flatMap(([first]) => (first && first.event.number > 1 ? first.at : []));
      return times.length === 0 ? null : Math.max(...times);
    },
    lastDisconnects: async () =>
      new Map(
        [...state.connections.values()]
          .filter(({ isOnline }) => !isOnline)
          .toSorted((a, b) => a.at - b.at)
          .map(({ site, at }) => [site, at]),
      ),
    connections: async ({ site: id, limit }) =>
      [...state.connections.values()]
        .filter(({ site }) => site === id)
        .map(({ at, isOnline }) => ({ at, isOnline }))
        .toSorted((a, b) => a.at - b.at)
        .slice(-limit),
    faults: async ({ since, until, site, withUsual, limit }) =>
      [...state.faults.values()]
        .filter((each) => each.until >= since && each.since <= until)
        .filter((each) => (site ?? each.site) === each.site && (withUsual || !each.isUsual))
        .toSorted((a, b) => a.until - b.until)
        .toReversed()
        .slice(0, limit),
    newestBackupAt: async () => null,
    close: async () => {},
    holds: {
      epoch: () => state.lease.epoch,
      set: (site) => state.assignments.get(site)?.set,
      event: (site, number) => state.known.get(`${site} ${number}`)?.event,
    },
    backup: () => {
      const kept = structuredClone(state);
      return (isMarked) => {
        state = structuredClone(kept);
        if (isMarked) state.meta = markRestored(state.meta);
      };
    },
  };
}

/** Restores the state where `work` or the journal throws. */
function transactions<State>(
  journal: Journal,
  state: { get(): State; set(state: State): void; copy(state: State): State },
): <T>(effect: string, work: () => T) => T {
  let open = false;
  return (effect, work) => {
    if (open) return work();
    journal(effect, "before");
    const before = state.get();
    state.set(state.copy(before));
    open = true;
    let result: ReturnType<typeof work>;
    try {
      result = work();
      journal(effect, "between");
    } catch (error) {
      state.set(before);
      throw error;
    } finally {
      open = false;
    }
    journal(effect, "after");
    return result;
  };
}

function loaded(state: State): StoredState {
  return {
    meta: state.meta,
    sites: byKey(state.sites),
    archive: [...state.archive.values()],
    runs: [...state.runs.values()]
      .filter(({ run }) => !state.archive.has(run.id))
      .map(({ run, sites }) => ({ run, sites: [...sites] })),
    assignments: byKey(state.assignments),
    statuses: byKey(state.statuses),
    crashes: byKey(state.crashes),
    alerts: state.alerts,
    trouble: state.trouble,
    rollouts: byKey(state.rollouts),
    roots: byKey(state.roots),
    records: byKey(state.records),
    diffs: byKey(state.diffs).map(({ run, hash }) => ({ run, hash })),
    joinBatches: byKey(state.joinBatches),
    joinRequests: byKey(state.joinRequests),
    sessions: byKey(state.sessions),
  };
}

function byKey<K extends string | number, T>(entries: ReadonlyMap<K, T>): T[] {
  return [...entries].toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([, value]) => value);
}

/** Of one value: as an argument of `map` it is given more. */
function cloned<T>(value: T): T {
  return structuredClone(value);
}
