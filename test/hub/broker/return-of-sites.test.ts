import { setTimeout } from "node:timers/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import { keepConnected } from "../../../agent/hub-link/reconnect.ts";
import { embeddedBroker } from "../../../hub/broker/embedded-broker.ts";
import { systemClock } from "../../../shared/process/system-clock.ts";
import { RawConnection } from "../../bench/fleet/raw-connection.ts";
import { FLEET, FleetSite } from "../../bench/fleet/site.ts";
import { freePort } from "../../support/free-port.ts";
import { quiet } from "../../support/quiet-log.ts";
import { PATIENCE_MS, waitFor } from "../../support/wait.ts";

const SITES = 400;

test("after a restart of a slow hub all sites are back with one connection each", async () => {
  // The broker ends connections that have waited for 25 s, which a busy machine can need.
  const stopped = vi.spyOn(performance, "now").mockReturnValue(0);
  onTestFinished(() => stopped.mockRestore());
  const port = await freePort();
  const attempts = new Map<string, number>();
  const sites = Array.from({ length: SITES }, (_, index) => new FleetSite(index, systemClock));
  let waiting = 0;
  let most = 0;
  let last: Promise<unknown> = Promise.resolve();
  const options = { host: "127.0.0.1", port, fleet: FLEET, isKnownSite: () => true, log: quiet };
  const bus = await embeddedBroker(
    { ...options, connectTimeoutMs: PATIENCE_MS },
    {
      // One after the other, as a hub that stores each message.
      onMessage: async () => {
        waiting += 1;
        most = Math.max(most, waiting);
        last = last.then(() => setTimeout(1));
        await last;
        waiting -= 1;
      },
      onViolation: () => {},
    },
  );
  const links = sites.map((site) => {
    const backoff = { firstSpreadMs: 0, baseMs: 1, maxMs: 1 };
    const agent = { fleet: FLEET, site: site.id, clock: systemClock, random: Math.random, backoff };
    const open = (on: ConstructorParameters<typeof RawConnection>[2]) => {
      attempts.set(site.id, (attempts.get(site.id) ?? 0) + 1);
      return new RawConnection(port, { id: site.id, will: site.will(), password: site.password(1) }, on);
    };
    return site.connect((events) => keepConnected(agent, open, events));
  });
  try {
    await waitFor(() => expect(sites.filter(({ joined }) => joined > 0)).toHaveLength(SITES));
    expect([...attempts.values()]).toEqual(sites.map(() => 1));
    // Not one message of each site at the same time.
    expect(most).toBeLessThan(SITES / 2);
  } finally {
    await Promise.all(links.map((link) => link.close()));
    await bus.close();
  }
});
