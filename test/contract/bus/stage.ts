import { afterEach, beforeEach, expect, vi } from "vitest";
import type { Link, LinkEvents } from "../../../agent/hub-link/link.ts";
import type { Bus, BusEvents } from "../../../hub/broker/bus.ts";
import { waitFor } from "../../support/wait.ts";
import { type RecordedLinkEvents, recordLinkEvents } from "./link-events.ts";

/**
 * What one pair of adapters, the hub's end and the site's, gives to the suite. Fleet `harbour`;
 * sites `pos-1` and `pos-2` are known.
 */
export interface BusLab {
  /** Starts the hub's end; again after its `close` at the same address. */
  bus(events: BusEvents): Promise<Bus>;
  /** With at most 100 ms between attempts. */
  connect(site: string, events: LinkEvents): Link;
  /** Ends the connection of the site like a pulled cable. */
  cut(site: string): void;
  end(): Promise<void>;
}

/** One lab for each test, with a running hub. */
export interface BusStage {
  lab: BusLab;
  hub: ReturnType<typeof hubEvents>;
  bus: Bus;
  dial(site: string): { link: Link; events: RecordedLinkEvents };
  connected(site: string): Promise<{ link: Link; events: RecordedLinkEvents }>;
  /** Another hub, after the last one has stopped. */
  startHub(): Promise<void>;
}

export function busStage(setup: () => Promise<BusLab>): BusStage {
  const links: Link[] = [];
  const stage = {
    dial(site) {
      const events = recordLinkEvents();
      const link = stage.lab.connect(site, events);
      links.push(link);
      return { link, events };
    },
    async connected(site) {
      const connection = stage.dial(site);
      await waitFor(() => expect(connection.link.connected).toBe(true));
      return connection;
    },
    async startHub() {
      stage.hub = hubEvents();
      stage.bus = await stage.lab.bus(stage.hub);
    },
  } as BusStage;

  beforeEach(async () => {
    stage.lab = await setup();
    await stage.startHub();
  });

  afterEach(async () => {
    await Promise.all(links.splice(0).map((link) => link.close()));
    await stage.bus.close();
    await stage.lab.end();
  });
  return stage;
}

function hubEvents() {
  const onMessage = vi.fn<BusEvents["onMessage"]>(async () => undefined);
  const onViolation = vi.fn<BusEvents["onViolation"]>();
  return {
    onMessage,
    onViolation,
    messages: () =>
      onMessage.mock.calls.map(([{ client, topic, frame }]) => `${client} ${topic} ${Buffer.from(frame).toString()}`),
    violations: () => onViolation.mock.calls.map(([{ client, message }]) => `${client}: ${message}`),
  };
}
