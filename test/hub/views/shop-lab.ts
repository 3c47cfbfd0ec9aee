import { onTestFinished } from "vitest";
import type { Problems } from "../../../hub/features/alerts/next-alerts.ts";
import { problemsOf } from "../../../hub/features/alerts/problems.ts";
import { unsentStatuses } from "../../../hub/features/commit-status/commit-status.ts";
import { fleetMetrics } from "../../../hub/features/metrics/fleet-metrics.ts";
import type { CommitStatus } from "../../../hub/store/store.ts";
import { fleetView, rolloutList } from "../../../hub/views/fleet/fleet-view.ts";
import { siteRows } from "../../../hub/views/sites/site-list.ts";
import type { FleetView, RunView } from "../../../shared/contract/api/fleet.ts";
import type { SiteRow } from "../../../shared/contract/api/site.ts";
import { parseTopic } from "../../../shared/contract/messages/protocol.ts";
import type { Verb } from "../../../shared/run-verbs.ts";
import { type ByKind, byKind } from "../alerts/by-kind.ts";
import { HubLab } from "../engine/hub-lab.ts";
import { samplesOf } from "../metrics/samples.ts";
import { type Attention, attentionOf } from "./shown.ts";

export const BY_ADA = { who: "ada", reason: "wrong prices" } as const;
/** With these waves, a run stays in its first wave, which has only s-1. */
export const SOAKING = { waves: [{ name: "lab", sites: { ring: "lab" }, soak: "1h" }, { name: "rest" }] };

/** Runs a real engine, and reads it as people do. s-1 is in the lab, and s-2 to s-4 are shops. */
export class ShopLab extends HubLab {
  /** The versions 1.0.0 to 1.3.0 are published, and no rollout exists yet. */
  static async open(prepare: (lab: ShopLab) => void = () => {}): Promise<ShopLab> {
    const lab = new ShopLab();
    prepare(lab);
    onTestFinished(() => lab.end());
    lab.addSite("s-1", { ring: "lab" });
    for (const id of ["s-2", "s-3", "s-4"]) lab.addSite(id, { ring: "shop" });
    for (const seq of [1, 2, 3, 4]) lab.publish(seq);
    await lab.start();
    return lab;
  }

  /** All sites run 1.0.0 from the run pos-1. */
  static async running(): Promise<ShopLab> {
    const lab = await ShopLab.open();
    await lab.release("1.0.0");
    return lab;
  }

  /** Replaces all rollout files. Each entry holds the settings of one file. */
  async push(rollouts: Record<string, object>): Promise<void> {
    const site = { deadline: "60s", offlineAfter: "5s", reportEvery: "5s" };
    const files = Object.entries(rollouts).map(([name, settings]) => [
      `rollouts/${name}.yaml`,
      JSON.stringify({ kind: "Rollout/v1", bundle: "pos", sites: {}, waves: [], site, ...settings }),
    ]);
    this.repository.commit("main", Object.fromEntries(files), "deploy");
    await this.pass(15);
  }

  release(version: string, settings: object = {}): Promise<void> {
    return this.push({ pos: { version, ...settings } });
  }

  async ask(verb: Verb, run: string): Promise<void> {
    await this.hub.act({ run, verb, ...BY_ADA });
    await this.pass(8);
  }

  /** Runs the `skerry rollout` commands that a text recommends, in their order. */
  async follow(advice: string | null | undefined): Promise<void> {
    const [, bundle, to] = /`skerry revert (\S+)(?: --to (\S+))? --reason TEXT`/.exec(advice ?? "") ?? [];
    if (bundle !== undefined) {
      await this.hub.revert({ bundle, to, who: "ada", reason: "advice" });
      return this.pass(15);
    }
    for (const [, verb, name] of (advice ?? "").matchAll(/`skerry rollout (\w+) (\S+) --reason TEXT`/g))
      await this.ask(verb as Verb, this.fleet().runs.findLast(({ rollout }) => rollout === name)?.id ?? "");
  }

  async disconnect(id: string): Promise<void> {
    const site = this.site(id);
    await site.say("presence", { boot: site.boot, online: false });
    site.dark = true;
  }

  async reconnect(id: string): Promise<void> {
    const site = this.site(id);
    site.dark = false;
    await site.say("presence", { boot: site.boot, online: true });
    for (const [topic, frame] of this.retained) if (parseTopic(topic).site === id) site.hear(topic, frame);
    await this.pass(8);
  }

  fleet(): FleetView {
    return fleetView(this.hub.read());
  }

  view(id: string): RunView | undefined {
    return rolloutList(this.hub.read()).runs.find((run) => run.id === id);
  }

  row(id: string): SiteRow | undefined {
    const snapshot = this.hub.read();
    return snapshot.members.map(siteRows(snapshot, new Map())).find((site) => site.id === id);
  }

  attention(): Attention[] {
    return attentionOf(this.fleet());
  }

  metric(series: string): number | undefined {
    return samplesOf(fleetMetrics(this.hub.read())).get(`skerry_hub_${series}`);
  }

  alerts(): ByKind {
    return byKind(this.problems());
  }

  problems(): Problems {
    return problemsOf(this.hub.read(), new Map(), { offline: 0, stuck: 0, backup: 0 });
  }

  commitStatus(name: string): CommitStatus | undefined {
    const snapshot = this.hub.read();
    // The repository in memory has short commit ids, which a Git host would not accept.
    const rollouts = snapshot.rollouts.map((file) => ({ ...file, commit: "c".repeat(40) }));
    return unsentStatuses({ ...snapshot, rollouts }, new Map()).find(({ rollout }) => rollout === name);
  }
}
