import { missingAtStart, withGap } from "../../../hub/fleet/gaps.ts";
import type { Labels } from "../../../shared/contract/documents/schema-types.ts";
import { ModelFleet } from "./model-fleet.ts";
import type { ModelSite } from "./model-site.ts";
import { Shop } from "./shop.ts";
import { DAY, MIN, STEP, type World } from "./world.ts";

/** Time 0 of each world is this time on the hub's clock. */
const MONDAY = Date.parse("2026-03-02T00:00:00Z");
const ZONES = ["Europe.London", "Europe.Berlin", "Europe.Helsinki", "America.New_York"];

export interface Place {
  id: string;
  shop: Shop;
  site: ModelSite;
}

export interface Setup {
  /** These bundles are released through the hub. The `others` only run at the sites. */
  bundles: readonly string[];
  others: readonly string[];
  /** The hub begins to watch the fleet at this time of the world. */
  from: number;
  seed: number;
}

/**
 * Plays a world against the hub's real record of trouble and its real decisions. The hub learns
 * only what the sites report, and when their connections end.
 */
export class WorldFleet {
  readonly model: ModelFleet;
  readonly places: readonly Place[];
  /** This is called for each site that has reported, or would have if it could. */
  onCycle: (place: Place) => void = () => {};
  #hubDownSince: number | null = null;

  constructor({ sites }: World, { bundles, others, from, seed }: Setup) {
    const labels = sites.map(
      ({ isLab, region }): Labels => ({
        ring: isLab ? "lab" : "shop",
        region: `r${region}`,
        zone: ZONES[region % ZONES.length] as string,
      }),
    );
    this.model = new ModelFleet(labels, { holdForMs: 0, deadlineMs: 15 * MIN }, others, seed);
    this.model.hub.now = MONDAY + from;
    for (const bundle of bundles) this.model.release(bundle, { [bundle]: {} });
    for (let ticks = 0; ticks < 2; ticks += 1) this.model.tick(STEP);
    this.model.timing.holdForMs = 5 * MIN;
    const kinds = ["link", "power", ...bundles, ...others];
    this.places = Array.from(this.model.sites, ([id, site], index) => {
      const shop = new Shop(sites[index] as World["sites"][number], kinds);
      site.works = (bundle) => !shop.down.has(bundle);
      return { id, site, shop };
    });
  }

  /** This is the time of the world. */
  get now(): number {
    return this.model.hub.now - MONDAY;
  }

  /** No gate judges while no run is open, so the hub only keeps its record. */
  watchUntil(end: number): void {
    while (this.now < end) {
      this.model.hub.now += STEP;
      for (const place of this.places) if (this.#advance(place) || this.now % DAY === 0) this.model.cycle(place.id);
    }
  }

  tick(): void {
    const { model } = this;
    model.hub.now += STEP;
    const due = this.places.filter((place) => this.#advance(place) || place.site.dueAt <= model.hub.now);
    if (this.#hubDownSince === null) model.exchange(due.map(({ id }) => id));
    else for (const { id } of due) model.cycle(id);
    for (const place of due) this.onCycle(place);
  }

  stopHub(): void {
    this.#hubDownSince = this.model.hub.now;
    this.model.isHubDown = true;
    for (const { shop } of this.places) shop.changesAt = this.now;
  }

  /** A hub that starts has no caches, and knows of ended connections only from their log. */
  startHub(): void {
    const { hub } = this.model;
    hub.overrides.gaps = withGap(hub.overrides.gaps, this.#hubDownSince ?? hub.now, hub.now);
    hub.decision = undefined;
    for (const { id, shop } of this.places) {
      const { site } = hub.member(id);
      hub.changeSite(
        id,
        {},
        missingAtStart({ ...site, presence: "online" }, { disconnectedAt: site.offlineAt }, hub.now),
      );
      shop.changesAt = this.now;
    }
    [this.#hubDownSince, this.model.isHubDown] = [null, false];
  }

  /** Returns true if something has changed at the site. */
  #advance({ id, shop, site }: Place): boolean {
    if (this.now < shop.changesAt) return false;
    const { withoutPower, hub, isHubDown } = this.model;
    shop.advanceTo(this.now);
    if (shop.down.has("power")) withoutPower.add(id);
    else if (withoutPower.delete(id)) site.restart(hub.now);
    site.isOnline = shop.isReachable && !isHubDown;
    return true;
  }
}
