import { expect, it } from "vitest";
import { fetchStatus } from "../../agent/status/client.ts";
import { waitFor } from "../support/wait.ts";
import { type AttackedSite, at, attackedSite, runningSite, untilRefused, untilRunning, v } from "./site.ts";

/** An attacker controls the site's time server. */

const YEAR = 365 * 86_400_000;

it("a clock ten years ahead blocks new assignments only while it lasts", async () => {
  const site = await attackedSite();
  site.owner.publish(v(1));
  await site.assign(v(1), { expires: at(3_600_000) });
  await untilRunning(site, "v1");
  site.clock.ahead = 10 * YEAR;
  site.owner.publish(v(2));
  await site.assign(v(2), { expires: at(3_600_000) });
  await untilRefused(site, "assignment");
  expect(await site.greeting()).toBe("v1");
  site.clock.ahead = 0;
  site.owner.publish(v(3));
  await site.assign(v(3), { expires: at(3_600_000) });
  await untilRunning(site, "v3");
});

async function untilWaitingForStart(site: AttackedSite): Promise<void> {
  await waitFor(async () => {
    const status = await fetchStatus(site.dataDir);
    expect(status?.bundles).toMatchObject([{ wanted: expect.any(String), blocked: { reason: "no-clock" } }]);
  });
}

it("with a clock set to 1970, an assignment must name the agent's current start", async () => {
  const site = await runningSite();
  site.clock.ahead = -Date.now();
  site.owner.publish(v(2));
  await site.assign(v(2));
  await untilWaitingForStart(site);
  const boot = site.hub.reports.at(-1)?.boot ?? "";
  await site.assign(v(2), { boot });
  await untilRunning(site, "v2");
});

it("without a synced clock, an assignment must name the agent's current start", async () => {
  const site = await attackedSite({ synced: false });
  site.owner.publish(v(1));
  await site.assign(v(1), { expires: "1970-01-01T00:00:00Z" });
  await untilRefused(site, "assignment");
  // Refusals have the time of the clock as it is, not the minimum time that the site assumes.
  const { refusals = [] } = (await fetchStatus(site.dataDir)) ?? {};
  expect(refusals.map((refusal) => refusal.at.slice(0, 4))).toEqual([at(0).slice(0, 4)]);
  await site.assign(v(1));
  await untilWaitingForStart(site);
  expect(site.events("started")[0]?.words).toContain("the clock is not known to be synced");
  const boot = await waitFor(() => {
    const batch = site.hub.batches.at(-1);
    if (batch === undefined) throw new Error("the site sent no events");
    return batch.boot;
  });
  await site.assign(v(1), { boot });
  await untilRunning(site, "v1");
});
