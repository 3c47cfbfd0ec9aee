import { equalJson } from "../../shared/documents/canonical-json.ts";
import { formatError } from "../../shared/errors.ts";
import type { Clock, Log } from "../../shared/ports.ts";
import { withTimeout } from "../../shared/process/with-timeout.ts";
import type { FleetMember } from "../fleet/site.ts";
import type { TroubleTimes } from "../fleet/trouble-times.ts";
import type { Writer } from "../store/store.ts";
import { fleetContext } from "../views/findings/detector.ts";
import { siteFindings } from "../views/findings/site-findings.ts";
import { nextTimes, timesAtStart } from "../views/findings/trouble-ages.ts";
import type { Snapshot } from "../views/snapshot.ts";

const EVERY_MS = 60_000;
/** A database that hangs must not delay a handover. */
const LAST_WRITE_MS = 1_000;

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

/** Looks at all sites once a minute, and stores since when they have had their trouble. */
export class TroubleWatch {
  readonly #options: TroubleWatchOptions;
  #times: TroubleTimes;
  #stored: TroubleTimes;
  #isStoring = false;
  #cancel = (): void => {};

  constructor(options: TroubleWatchOptions) {
    this.#options = options;
    this.#times = timesAtStart(options.stored, options.members, options.clock.now());
    this.#stored = options.stored ?? { at: 0, causes: {}, silences: {} };
  }

  get current(): NonNullable<Snapshot["trouble"]> {
    return { ...this.#times, offlineMs: this.#options.offlineMs };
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
      this.#times = nextTimes(
        this.#times,
        snapshot.members,
        (member) => siteFindings(member, context).findings,
        snapshot.now,
      );
      await this.#store(this.#times);
    } catch (error) {
      this.#options.log.debug({}, `the ages of findings are not stored yet: ${formatError(error)}`);
    }
  }

  async #store(trouble: TroubleTimes): Promise<void> {
    const { writer, offlineMs } = this.#options;
    const { at } = this.#stored;
    // Until a silence has reached the limit, the next hub needs to know how long this one has run.
    const isCounting = Object.values(trouble.silences).some((from) => from + offlineMs > at);
    if (this.#isStoring || (!isCounting && equalJson({ ...trouble, at }, this.#stored))) return;
    this.#isStoring = true;
    await writer.commit("trouble", { trouble }).finally(() => (this.#isStoring = false));
    this.#stored = trouble;
  }
}
