import type { FleetView } from "../../shared/contract/api/fleet.ts";
import type { StatusWithMap } from "../../shared/contract/api/status.ts";
import { stringifySorted } from "../../shared/contract/documents/canonical-json.ts";
import { covers, type Grant, isLimited } from "../../shared/grants/grant.ts";
import { limitedHub, limitedJoins } from "../views/limited/limited-hub.ts";
import type { FleetMoment } from "../views/pages/fleet-moment.ts";
import type { ApiOptions } from "./options.ts";
import type { FleetStream } from "./stream/fleet-stream.ts";

/** This is the fleet as one caller may see and change it. */
export interface SeenFleet extends Pick<ApiOptions, "hub" | "joins" | "connections"> {
  streams: Streams;
  /**
   * This is the mirror's folder. It is null for people with a limited role, because the mirror has
   * all bundles and sites.
   */
  mirror: string | null;
  /**
   * Returns the mirror's folder for reading one bundle, or null. The caller's role must cover all
   * sites, because the bundle contains the overlays of all sites.
   */
  mirrorFor(bundle: string): string | null;
}

type Streams = { fleet: FleetStream<FleetView>; status: FleetStream<StatusWithMap>; pages: FleetStream<FleetMoment> };
type Whole = Pick<ApiOptions, "hub" | "joins" | "connections" | "mirror">;

/** Unused views are dropped once more than this many limited views are cached. */
const MAX_VIEWS = 100;

/** People with the same limits share a view of the fleet and its streams. */
export class FleetAccess {
  readonly whole: SeenFleet;
  /** Holds the open streams of all ports. */
  readonly streams = new Set<{ sender: string; views: number }>();
  private readonly openStreams: (seen: Omit<Whole, "mirror">) => Streams;
  private readonly limited = new Map<string, SeenFleet>();

  constructor(whole: Whole, openStreams: (seen: Omit<Whole, "mirror">) => Streams) {
    this.openStreams = openStreams;
    const { hub, joins, connections, mirror } = whole;
    this.whole = { hub, joins, connections, mirror, mirrorFor: () => mirror, streams: openStreams(whole) };
  }

  for(grants: readonly Grant[]): SeenFleet {
    if (!grants.some(isLimited)) return this.whole;
    const key = stringifySorted(grants);
    const seen = this.limited.get(key) ?? this.limit(grants);
    // The view moves to the end of the map, so the least recently used view is dropped first.
    this.limited.delete(key);
    this.limited.set(key, seen);
    for (const [old, { streams }] of this.limited) {
      if (this.limited.size <= MAX_VIEWS) break;
      if (Object.values(streams).some(({ size }) => size > 0) || old === key) continue;
      for (const stream of Object.values(streams)) stream.stop();
      this.limited.delete(old);
    }
    return seen;
  }

  stop(): void {
    for (const { streams } of [this.whole, ...this.limited.values()])
      for (const stream of Object.values(streams)) stream.stop();
  }

  private limit(grants: readonly Grant[]): SeenFleet {
    const { connections, mirror } = this.whole;
    const seen = {
      hub: limitedHub(this.whole.hub, grants),
      joins: limitedJoins(this.whole.joins, grants),
      connections,
    };
    const mirrorFor = (bundle: string) =>
      grants.some((grant) => covers(grant, { bundle, labels: null })) ? mirror : null;
    return { ...seen, mirror: grants.every(isLimited) ? null : mirror, mirrorFor, streams: this.openStreams(seen) };
  }
}
