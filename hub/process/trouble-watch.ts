import { equalJson } from "../../shared/documents/canonical-json.ts";
import { formatError } from "../../shared/errors.ts";
import type { Clock, Log } from "../../shared/ports.ts";
import { withTimeout } from "../../shared/process/with-timeout.ts";
import type { FleetMember } from "../fleet/site.ts";
import type { EndedFault, Fault, TroubleTimes } from "../fleet/trouble-times.ts";
import type { Store, Writer } from "../store/store.ts";
import { fleetContext } from "../views/findings/detector.ts";
import { currentFaults, endedFaults, RECENT_MS, wasSilentYesterday } from "../views/findings/faults.ts";
import { companionsOf, incidentsBeganAt } from "../views/findings/incidents.ts";
import { siteFindings } from "../views/findings/site-findings.ts";
import { nextTimes, timesAtStart } from "../views/findings/trouble-ages.ts";
import type { Snapshot } from "../views/snapshot.ts";

const EVERY_MS = 60_000;
/** A database that hangs must not delay a handover. */
const LAST_WRITE_MS = 1_000;
const MAX_LOADED_FAULTS = 100_000;

interface TroubleWatchOptions {
  stored: TroubleTimes | undefined;
  members: readonly FleetMember[];
  /** This is the limit `alerts.offline`. */
  offlineMs: number;
  read(): Snapshot;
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
  #isStoring = false;
  #cancel = (): void => {};

  /** `members` is not kept, because it would hold the state of all sites at the start in memory. */
  constructor({ members, ...options }: TroubleWatchOptions) {
    this.#options = options;
    this.#sitesAtStart = members.length;
    this.#times = timesAtStart(options.stored, members, options.clock.now());
    this.#stored = options.stored ?? { at: 0, causes: {}, silences: {}, absences: {} };
    this.#startedAt = this.#times.at;
  }

  /** Call this before `start`. A damaged history must not keep the hub from starting. */
  async load(store: Pick<Store, "faults">): Promise<void> {
    const [{ log }, until] = [this.#options, this.#startedAt];
    const since = incidentsBeganAt(currentFaults(this.#times), until - RECENT_MS, this.#sitesAtStart);
    const ended = await store.faults({ since, until, withUsual: true, limit: MAX_LOADED_FAULTS }).catch((error) => {
      log.warn({}, `the hub cannot read past faults, so it may misjudge incidents: ${formatError(error)}`);
      return [];
    });
    this.#remember(ended);
  }

  get current(): NonNullable<Snapshot["trouble"]> {
    return { ...this.#times, offlineMs: this.#options.offlineMs, startedAt: this.#startedAt, faults: this.#faults };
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
      const silencesOf = (site: string) => silences.get(site) ?? [];
      this.#times = nextTimes(
        last,
        snapshot.members,
        (member) => siteFindings(member, context).findings,
        (site, since) => wasSilentYesterday(silencesOf(site), since),
        snapshot.now,
      );
      const ended = endedFaults(last, this.#times, snapshot.members, silencesOf);
      this.#unstored = [...this.#unstored, ...ended];
      this.#remember([...this.#ended, ...ended]);
      await this.#store(this.#times);
    } catch (error) {
      this.#options.log.debug({}, `the ages of findings are not stored yet: ${formatError(error)}`);
    }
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
    const isCounting = Object.values(trouble.silences).some((from) => from + offlineMs > at);
    if (this.#isStoring || (!isCounting && faults.length === 0 && equalJson({ ...trouble, at }, this.#stored))) return;
    this.#isStoring = true;
    await writer.commit("trouble", { trouble, faults }).finally(() => (this.#isStoring = false));
    this.#stored = trouble;
    this.#unstored = this.#unstored.slice(faults.length);
  }
}

function isRecentSilence({ cause, until }: EndedFault, now: number): boolean {
  return cause === "offline" && Math.abs(now - until) < RECENT_MS;
}
