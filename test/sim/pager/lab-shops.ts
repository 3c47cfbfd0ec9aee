import { reportIntervalMs } from "../../../agent/target/active-adoption.ts";
import { parseTopic } from "../../../shared/contract/messages/protocol.ts";
import { VERSION } from "../../../shared/version.ts";
import type { FakeSite } from "../../hub/engine/fake-site.ts";
import { HubLab } from "../../hub/engine/hub-lab.ts";
import { isSilence, type Trouble } from "./shops.ts";

interface Reported {
  set: FakeSite["set"];
  dueAt: number;
  troubles: readonly Trouble[];
}

/** Runs the hub's real engine with sites that report only on a change, and as often as it asks. */
export class LabShops extends HubLab {
  override watchesTrouble = true;
  override connected = new Set<string>();
  readonly #reported = new Map<FakeSite, Reported>();
  #boots = 0;

  /** Gives the site exactly these troubles, and returns false if it has them already. */
  async suffer(id: string, troubles: readonly Trouble[]): Promise<boolean> {
    const site = this.site(id);
    const before = this.#reported.get(site)?.troubles;
    if (before?.length === troubles.length && troubles.every((each) => before.includes(each))) return false;
    this.#reported.set(site, { set: site.set, dueAt: 0, troubles });
    site.unhealthy.clear();
    for (const { what } of troubles.filter((each) => !isSilence(each))) site.unhealthy.set(what, "exited with code 9");
    if (lacksPower(before ?? []) && !lacksPower(troubles))
      Object.assign(site, { boot: (1_000_000 + (this.#boots += 1)).toString().padStart(16, "0") });
    const isOnline = !troubles.some(isSilence);
    if (isOnline !== this.connected.has(id)) await (isOnline ? this.#connect(site) : this.#disconnect(site));
    return true;
  }

  async #disconnect(site: FakeSite): Promise<void> {
    await site.say("presence", { boot: site.boot, online: false });
    site.dark = true;
    this.connected.delete(site.id);
  }

  async #connect(site: FakeSite): Promise<void> {
    const { id } = site;
    site.dark = false;
    this.connected.add(id);
    await site.say("presence", { boot: site.boot, online: true });
    await site.hello({ agent: VERSION });
    for (const [topic, frame] of this.retained) if (parseTopic(topic).site === id) site.hear(topic, frame);
  }

  /** The sites report until the hub has nothing new for them. */
  async exchange(): Promise<void> {
    for (;;) {
      await this.settle();
      const now = this.clock.now();
      const due = [...this.#reported].filter(
        ([site, { set, dueAt }]) => !site.dark && (set !== site.set || dueAt <= now),
      );
      if (due.length === 0) break;
      for (const [{ set }, reported] of due)
        Object.assign(reported, { set, dueAt: now + reportIntervalMs(set?.items ?? []) });
      await Promise.all(due.map(([site]) => site.report()));
    }
    // A month of these records would fill the memory.
    for (const list of [this.commits, this.trace, this.logged]) list.length = 0;
  }
}

function lacksPower(troubles: readonly Trouble[]): boolean {
  return troubles.some(({ what }) => what === "power" || what === "closed");
}
