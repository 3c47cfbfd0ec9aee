import { onTestFinished } from "vitest";
import { NO_ALERTS, nextAlerts, subjectsOf, unsentAlerts, withSent } from "../../../hub/features/alerts/next-alerts.ts";
import { type Notification, notificationOf } from "../../../hub/features/alerts/notification.ts";
import { problemsOf } from "../../../hub/features/alerts/problems.ts";
import type { Alert, AlertState } from "../../../hub/store/alert-state.ts";
import { selectMarks } from "../../../hub/views/findings/select-marks.ts";
import { timeline } from "../../../hub/views/fleet/timeline.ts";
import type { HubPort } from "../../../hub/views/snapshot.ts";
import type { KnownRequest } from "../../../shared/contract/api/known.ts";
import type { TimelineEntry } from "../../../shared/contract/api/timeline.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { withDescription } from "../../../shared/contract/documents/site-details.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { orderedEntries } from "../../../shared/findings/status/arrange.ts";
import { headline } from "../../../shared/findings/status/headline.ts";
import { recordBranch } from "../../../shared/source/source.ts";
import { line, signedFiles, signedSite } from "../../support/fleet.ts";
import { siteKey } from "../engine/hub-lab.ts";
import { ShopLab } from "./shop-lab.ts";
import { statusAtHub } from "./shown.ts";

export const MINUTE = 60_000;
export const HOUR = 60 * MINUTE;
export const DAY = 24 * HOUR;

/**
 * Runs a real engine, store and watch of trouble, and computes alerts with the default limits. As
 * real sites do, the sites report only on a change, after a connect, and every few hours.
 */
export class OnCallLab extends ShopLab {
  override connected = new Set<string>();
  override watchesTrouble = true;
  /** Until `messages` is called, the ended alerts stay in this state. */
  #alerts: AlertState = NO_ALERTS;
  #reportedAt = this.clock.now();

  /** The site s-N has the name `Shop N`. Odd sites are in the north, and even ones in the south. */
  static async withSites(count: number, nameOf = (number: number) => `Shop ${number}`): Promise<OnCallLab> {
    const lab = new OnCallLab();
    onTestFinished(() => lab.end());
    for (let number = 1; number <= count; number += 1) {
      const [id, labels] = [`s-${number}`, { region: number % 2 === 1 ? "north" : "south" }];
      const values = withDescription({}, { displayName: nameOf(number) });
      const record = signedSite({ id, labels, values, bundles: ["pos*"], reportKeys: [line(siteKey(id))] });
      lab.repository.add(recordBranch(sha256Hex(id)), signedFiles(`sites/${id}.json`, record), id);
      lab.addBox(id, siteKey(id));
      lab.connected.add(id);
    }
    lab.publish(1);
    lab.repository.changed.set("rollouts/pos.yaml", {
      commit: "5be0d13".padEnd(40, "0"),
      name: "Kim",
      email: "kim@example.com",
    });
    await lab.start();
    await lab.release("1.0.0");
    return lab;
  }

  /** Larger steps make long waits cheap. */
  async wait(minutes: number, step = 1): Promise<void> {
    for (let minute = 0; minute < minutes; minute += step) {
      this.clock.advance(step * MINUTE);
      await this.settle();
      if (this.clock.now() - this.#reportedAt > 6 * HOUR) await this.#reportAll();
      this.#judge();
    }
  }

  async cut(...ids: string[]): Promise<void> {
    for (const id of ids) {
      await this.disconnect(id);
      this.connected.delete(id);
    }
    this.#judge();
  }

  async mend(...ids: string[]): Promise<void> {
    for (const id of ids) {
      this.site(id).dark = false;
      this.connected.add(id);
      await this.site(id).report();
    }
  }

  async setBroken(id: string, isBroken: boolean, bundle = "pos"): Promise<void> {
    if (isBroken) this.site(id).unhealthy.set(bundle, "exited with code 9");
    else this.site(id).unhealthy.delete(bundle);
    await this.site(id).report();
  }

  /** Kills the hub. `meanwhile` runs after its start, and before the sites connect again. */
  async restart(downMs: number, meanwhile = async (): Promise<void> => {}): Promise<void> {
    const online = this.connected;
    await this.kill();
    this.connected = new Set();
    this.clock.advance(downMs + 1);
    await this.start();
    this.#judge();
    await meanwhile();
    this.clock.advance(1);
    this.connected = online;
    await this.#reportAll();
  }

  async mark(request: Partial<KnownRequest>, hub: HubPort = this.hub): Promise<string> {
    const whole = { reason: "ticket 17", until: formatTimestamp(this.clock.now() + DAY), ...request };
    const until = whole.until === null ? null : Date.parse(whole.until);
    return hub.markKnown({ marks: selectMarks(whole, hub.read()), until, who: "ada", reason: whole.reason });
  }

  alertsOf(kind: Alert["kind"]): (Alert & { subjects: string[] })[] {
    return this.#alerts.alerts.flatMap((alert) =>
      alert.kind === kind ? { ...alert, subjects: subjectsOf(alert) } : [],
    );
  }

  /** Returns what a receiver is told now, which has had all messages up to the last call. */
  messages(): Notification[] {
    const health = { sites: this.sites.size, unhealthy: 0, silent: 0, updating: 0 };
    const { nameOf } = this.problems();
    return unsentAlerts(this.#alerts, "pager").map((alert) => {
      this.#alerts = withSent(this.#alerts, alert, "pager", ["pager"]);
      return notificationOf(alert, { fleet: "shops", page: "https://hub.example.com/", health, nameOf });
    });
  }

  headline(hub: HubPort = this.hub): ReturnType<typeof headline> {
    const status = statusAtHub(hub.read());
    return headline(orderedEntries(status), status);
  }

  async incidents(hub: HubPort = this.hub): Promise<TimelineEntry[]> {
    const { entries } = await timeline(hub, hub.read(), {
      since: this.clock.now() - DAY,
      until: this.clock.now(),
      only: "incident",
    });
    return entries;
  }

  async #reportAll(): Promise<void> {
    this.#reportedAt = this.clock.now();
    for (const site of this.sites.values()) await site.report();
  }

  #judge(): void {
    const problems = problemsOf(this.hub.read(), new Map(), { offline: HOUR, stuck: 2 * HOUR, backup: DAY });
    this.#alerts = JSON.parse(JSON.stringify(nextAlerts(this.#alerts, problems, this.clock.now())));
  }
}
