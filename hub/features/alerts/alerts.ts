import type { OpenAlert } from "../../../shared/contract/api/status.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { AppError, formatError } from "../../../shared/errors.ts";
import type { Clock, Journal, Log, Random } from "../../../shared/ports.ts";
import { SerialQueue } from "../../../shared/process/serial-queue.ts";
import { withTimeout } from "../../../shared/process/with-timeout.ts";
import { type Deliveries, RetryingSender } from "../../sending/retrying-sender.ts";
import type { Alert, AlertState } from "../../store/alert-state.ts";
import type { Writer } from "../../store/store.ts";
import { nextAlerts, type Problems, subjectsOf, unsentAlerts, withSent } from "./next-alerts.ts";
import { type NotificationContext, notificationOf, oneLine } from "./notification.ts";
import type { Receiver } from "./receivers/receiver.ts";

export interface AlertsOptions {
  fleet: string;
  page: string | null;
  /** This is the state that the store held when the hub started. */
  stored: AlertState;
  receivers: readonly Receiver[];
  problems(): Promise<Problems>;
  current(): Pick<NotificationContext, "health" | "nameOf">;
  writer: Pick<Writer, "commit">;
  clock: Clock;
  random: Random;
  journal: Journal;
  log: Log;
}

const EVERY_MS = 15_000;
const STORE_WAIT_MS = 5_000;
/** A receiver that hangs must not delay a handover. The next leader sends its alerts again. */
const LAST_ANSWER_MS = 1_000;

/**
 * Notifies people of problems. An alert is stored first, and then sent to each receiver until the
 * receiver accepts it, so that another hub can continue after a failover. A hub that cannot write
 * to its database keeps the alerts in memory, because people must hear about that very problem.
 */
export class Alerts {
  private readonly options: AlertsOptions;
  private state: AlertState;
  private readonly senders: ReadonlyMap<string, RetryingSender<Alert>>;
  /**
   * Records when each alert was last sent to each receiver, on the monotonic clock. Some receivers
   * forget an alert unless it is repeated.
   */
  private readonly repeated = new Map<string, number>();
  private readonly writes = new SerialQueue();
  private cancel = (): void => {};
  private isStored = true;
  private stopped = false;

  constructor(options: AlertsOptions) {
    this.options = options;
    this.state = options.stored;
    this.senders = new Map(options.receivers.map((receiver) => [receiver.name, this.senderFor(receiver)]));
  }

  start(): void {
    if (this.stopped) return;
    for (const sender of this.senders.values()) sender.sendSoon();
    this.cancel = this.options.clock.after(EVERY_MS, () => {
      const { problems, clock, log } = this.options;
      void problems()
        .then((found) => this.update((state) => nextAlerts(state, found, clock.now())))
        .catch((error: unknown) => log.warn({}, `looking for problems failed: ${formatError(error)}`))
        .then(() => this.start());
    });
  }

  async stop(): Promise<void> {
    this.stopped = true;
    this.cancel();
    const stopped = Promise.all(Array.from(this.senders.values(), (sender) => sender.stop()));
    await withTimeout<unknown>(stopped, { clock: this.options.clock, ms: LAST_ANSWER_MS, whenLate: () => {} });
    for (const receiver of this.options.receivers) receiver.close();
    await this.writes.finished();
  }

  deliveries(): (Deliveries & { name: string })[] {
    return Array.from(this.senders, ([name, { deliveries }]) => {
      const { sentAt, failure } = deliveries;
      return { name, sentAt, failure: failure && oneLine(failure) };
    });
  }

  /** Returns the open alerts, oldest first. */
  open(): OpenAlert[] {
    const names = [...this.senders.keys()];
    return this.state.alerts
      .filter(({ endedAt }) => endedAt === null)
      .map(({ id, title, severity, openedAt, path, faults, total, sent }) => ({
        id,
        title,
        severity,
        openedAt: formatTimestamp(openedAt),
        path,
        subjects: subjectsOf({ faults }).length,
        total,
        deliveredTo: names.filter((name) => sent[name] === "open"),
        waitsFor: names.filter((name) => sent[name] !== "open"),
      }));
  }

  private senderFor(receiver: Receiver): RetryingSender<Alert> {
    const { fleet, page, receivers, clock } = this.options;
    const names = receivers.map(({ name }) => name);
    return new RetryingSender<Alert>({
      ...this.options,
      what: `an alert to ${receiver.name}`,
      effect: "alert.send",
      // After a longer backoff, a receiver that needs repeats would report an open alert as ended.
      maxBackoffMs: receiver.repeatMs,
      describe: ({ id }) => ({ alert: id }),
      unsent: () => [...unsentAlerts(this.state, receiver.name), ...this.toRepeat(receiver)],
      send: async (alert) => {
        await receiver.send(notificationOf(alert, { fleet, page, ...this.options.current() }));
        this.repeated.set(`${receiver.name} ${alert.id}`, clock.monotonic());
      },
      onSent: (alert) => this.update((state) => withSent(state, alert, receiver.name, names)),
    });
  }

  private toRepeat({ name, repeatMs }: Receiver): Alert[] {
    if (repeatMs === undefined) return [];
    const now = this.options.clock.monotonic();
    return this.state.alerts.filter(({ id, endedAt, sent }) => {
      const last = this.repeated.get(`${name} ${id}`);
      return endedAt === null && sent[name] === "open" && (last === undefined || now - last >= repeatMs);
    });
  }

  /** Applies changes one at a time. If the state cannot be stored, the next call tries again. */
  private update(change: (state: AlertState) => AlertState): Promise<void> {
    return this.writes.run(async () => {
      const next = change(this.state);
      if (next === this.state && this.isStored) return;
      const stored = this.store(next);
      this.isStored = await withTimeout(stored, {
        clock: this.options.clock,
        ms: STORE_WAIT_MS,
        whenLate: () => false,
      });
      this.state = next;
    });
  }

  private async store(alerts: AlertState): Promise<boolean> {
    try {
      await this.options.writer.commit("alerts", { alerts });
      return true;
    } catch (error) {
      // A hub that has been fenced must stop, because another hub sends the alerts.
      if (error instanceof AppError && error.code !== "fenced") return false;
      throw error;
    }
  }
}
