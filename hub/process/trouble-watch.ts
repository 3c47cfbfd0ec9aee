import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { formatError } from "../../shared/errors.ts";
import { ownValue } from "../../shared/own-value.ts";
import type { Clock, Log } from "../../shared/ports.ts";
import { withTimeout } from "../../shared/process/with-timeout.ts";
import { countedFrom, withGap } from "../fleet/gaps.ts";
import { lastHeardAt } from "../fleet/lost-decisions.ts";
import type { FleetMember, Site, Span } from "../fleet/site.ts";
import type { EndedFault, Fault, TroubleLimits, TroubleTimes } from "../fleet/trouble-times.ts";
import type { Store, Writer } from "../store/store.ts";
import { fleetContext } from "../views/findings/detector.ts";
import { currentFaults, endedFaults, RECENT_MS } from "../views/findings/faults.ts";
import { companionsOf, incidentsBeganAt } from "../views/findings/incidents.ts";
import { dueTimes } from "../views/findings/late-runs.ts";
import { siteFindings } from "../views/findings/site-findings.ts";
import { nextTimes } from "../views/findings/trouble-ages.ts";
import { HISTORY_MS, usualEndOf } from "../views/findings/usual-silence.ts";
import type { Snapshot } from "../views/snapshot.ts";

const EVERY_MS = 60_000;
/** A database that hangs must not delay a handover. */
const LAST_WRITE_MS = 1_000;
const MAX_LOADED_FAULTS = 100_000;
const MAX_FAULTS_OF_SITE = 1_000;

interface TroubleWatchOptions extends TroubleLimits {
  stored: TroubleTimes | undefined;
  members: readonly FleetMember[];
  read(): Snapshot;
  store: Pick<Store, "faults">;
  writer: Pick<Writer, "commit">;
  clock: Clock;
  log: Log;
}

/** Looks at all sites once a minute, and stores when their trouble began and ended. */
export class TroubleWatch {
  readonly #options: Omit<TroubleWatchOptions, "members">;
  readonly #sitesAtStart: number;
  #times: TroubleTimes;
  #stored: TroubleTimes;
  readonly #startedAt: number;
  /** Holds the silences of the last day, and the ended faults of incidents that may be open. */
  #ended: readonly EndedFault[] = [];
  #unstored: readonly EndedFault[] = [];
  #faults: readonly Fault[] = [];
  /** Has for each site the start of the last silence that was compared with its earlier ones. */
  readonly #compared = new Map<string, number>();
  readonly #stoppedAt: number;
  #isStoring = false;
  #cancel = (): void => {};

  /** `members` is not kept, because it would hold the state of all sites at the start in memory. */
  constructor({ members, ...options }: TroubleWatchOptions) {
    this.#options = options;
    this.#sitesAtStart = members.length;
    this.#stored = options.stored ?? { at: 0, causes: {}, silences: {}, usualEnds: {}, runs: {} };
    const now = options.clock.now();
    this.#stoppedAt = Math.min(now, Math.max(this.#stored.at, lastHeardAt(members.map(({ site }) => site))));
    const gaps = this.#stoppedAt > 0 && withGap(this.#stored.gaps, this.#stoppedAt, now);
    this.#times = { ...this.#stored, at: now, ...(gaps && { gaps }) };
    this.#startedAt = this.#times.at;
  }

  /** Call this before `start`. A damaged history must not keep the hub from starting. */
  async load(): Promise<void> {
    const [{ store, log }, until] = [this.#options, this.#startedAt];
    const since = incidentsBeganAt(currentFaults(this.#times), until - RECENT_MS, this.#sitesAtStart);
    try {
      this.#remember(await store.faults({ since, until, withUsual: true, limit: MAX_LOADED_FAULTS }));
      await this.#findUsualEnds();
    } catch (error) {
      log.warn({}, `the hub cannot read past faults, so it may misjudge incidents: ${formatError(error)}`);
    }
  }

  get current(): NonNullable<Snapshot["trouble"]> {
    const { offlineMs, stuckMs } = this.#options;
    return {
      ...this.#times,
      offlineMs,
      stuckMs,
      stoppedAt: this.#stoppedAt,
      startedAt: this.#startedAt,
      faults: this.#faults,
    };
  }

  get gaps(): readonly Span[] | undefined {
    return this.#times.gaps;
  }

  /** Says until when the previous hub knew of a connection to the site. */
  connectedUntil({ id, heardAt }: Site): number {
    const since = ownValue(this.#times.silences, id) ?? -1;
    return since >= heardAt ? since : this.#stoppedAt;
  }

  start(): void {
    this.#cancel = this.#options.clock.after(EVERY_MS, () => {
      this.start();
      void this.#look();
    });
  }

  /** Call this while the sites are still connected. */
  async stop(): Promise<void> {
    this.#cancel();
    await withTimeout(this.#look(), { clock: this.#options.clock, ms: LAST_WRITE_MS, whenLate: () => {} });
  }

  async #look(): Promise<void> {
    try {
      const snapshot = this.#options.read();
      const context = { ...fleetContext(snapshot), trouble: undefined };
      const last = this.#times;
      const silences = Map.groupBy(
        this.#ended.filter((fault) => isRecentSilence(fault, snapshot.now)),
        ({ site }) => site,
      );
      const times = nextTimes(last, snapshot.members, (member) => siteFindings(member, context).findings, snapshot.now);
      const gaps = cannotHearSites(snapshot) ? withGap(last.gaps, last.at, snapshot.now) : last.gaps;
      this.#times = { ...times, runs: dueTimes(last, snapshot), ...(gaps && { gaps }) };
      const ended = endedFaults(last, this.#times, snapshot.members, (site) => silences.get(site) ?? []);
      this.#unstored = [...this.#unstored, ...ended];
      this.#remember([...this.#ended, ...ended]);
      await Promise.all([this.#store(this.#times), this.#findUsualEnds()]);
    } catch (error) {
      this.#options.log.debug({}, `the ages of findings are not stored yet: ${formatError(error)}`);
    }
  }

  /** Weeks of nights would fill the memory, so each new silence asks the store for its site. */
  async #findUsualEnds(): Promise<void> {
    const unknown = Object.entries(this.#times.silences).filter(
      ([site, since]) => this.#compared.get(site) !== since && ownValue(this.#times.usualEnds, site) === undefined,
    );
    const ends = new Map<string, number | undefined>();
    for (const [site, since] of unknown) {
      const query = { site, since: since - HISTORY_MS, until: since, withUsual: true, limit: MAX_FAULTS_OF_SITE };
      ends.set(site, usualEndOf(await this.#options.store.faults(query), since));
    }
    if (ends.size === 0) return;
    // While a slow store answered, some of the sites may have returned.
    const usualEnds = { ...this.#times.usualEnds };
    for (const [site, since] of unknown.filter(([id, start]) => ownValue(this.#times.silences, id) === start)) {
      const end = ends.get(site);
      this.#compared.set(site, since);
      if (end !== undefined) usualEnds[site] = end;
    }
    this.#times = { ...this.#times, usualEnds };
    this.#remember(this.#ended);
  }

  #remember(ended: readonly EndedFault[]): void {
    const [current, now] = [currentFaults(this.#times), this.#times.at];
    const companions = new Set(companionsOf(current, ended, now));
    this.#ended = ended.filter((fault) => companions.has(fault) || isRecentSilence(fault, now));
    this.#faults = [...current, ...companions];
  }

  /**
   * A fault is stored with the times that no longer have it, so that no kill loses or repeats it.
   */
  async #store(trouble: TroubleTimes): Promise<void> {
    const { writer, offlineMs } = this.#options;
    const [{ at }, faults] = [this.#stored, this.#unstored];
    // Until a silence has reached the limit, the next hub needs to know how long this one has run.
    const starts = [...Object.values(trouble.silences), ...Object.values(trouble.usualEnds ?? {})];
    const isCounting = starts.some((from) => from <= trouble.at && countedFrom(from, trouble, at) + offlineMs > at);
    if (this.#isStoring || (!isCounting && faults.length === 0 && equalJson({ ...trouble, at }, this.#stored))) return;
    this.#isStoring = true;
    await writer.commit("trouble", { trouble, faults }).finally(() => (this.#isStoring = false));
    this.#stored = trouble;
    this.#unstored = this.#unstored.slice(faults.length);
  }
}

function cannotHearSites({ dependencies = [] }: Snapshot): boolean {
  return dependencies.some(({ name, state }) => state === "failed" && (name === "broker" || name === "database"));
}

function isRecentSilence({ cause, until }: EndedFault, now: number): boolean {
  return cause === "offline" && Math.abs(now - until) < RECENT_MS;
}
