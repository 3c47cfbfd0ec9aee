import { NO_ALERTS, nextAlerts, subjectsOf, unsentAlerts, withSent } from "../../../hub/features/alerts/next-alerts.ts";
import { problemsOf } from "../../../hub/features/alerts/problems.ts";
import type { Alert } from "../../../hub/store/alert-state.ts";
import type { Snapshot } from "../../../hub/views/snapshot.ts";
import type { Limits, Told } from "./oracle.ts";

const MINUTE_MS = 60_000;

/** Runs the hub's real alerts with one setting of the limits, for a receiver that accepts all. */
export class Pager {
  readonly #limits: Limits;
  #state = NO_ALERTS;

  constructor(limits: Limits) {
    this.#limits = limits;
  }

  /** Returns the messages that the hub sends now, and the alerts that are open afterwards. */
  look(snapshot: Snapshot): { sent: Told[]; open: Told[] } {
    const [offline, stuck] = [this.#limits.offline * MINUTE_MS, this.#limits.stuck * MINUTE_MS];
    const trouble = snapshot.trouble && { ...snapshot.trouble, offlineMs: offline, stuckMs: stuck };
    const problems = problemsOf({ ...snapshot, trouble }, new Map(), { offline, stuck, backup: 0 });
    this.#state = nextAlerts(this.#state, problems, snapshot.now);
    const sent = unsentAlerts(this.#state, "pager");
    for (const alert of sent) this.#state = withSent(this.#state, alert, "pager", ["pager"]);
    const told = (alert: Alert): Told => ({ ...alert, subjects: subjectsOf(alert) });
    return { sent: sent.map(told), open: this.#state.alerts.map(told) };
  }
}
