import { expect, it } from "vitest";
import { waitFor } from "../support/wait.ts";
import { runningSite, untilRunning } from "./site.ts";

const CONFIG_MAP = "/api/v1/namespaces/shop/configmaps/till";

it("heals drift while the broker acknowledges nothing, stops, and reports the drift later", async () => {
  const site = await runningSite();
  const resume = site.hub.stall();
  const received = { events: site.hub.events.length, reports: site.hub.reports.length };
  for (const greeting of ["first", "second", "third"]) {
    expect((await site.kube("PATCH", CONFIG_MAP, { data: { greeting } })).status).toBe(200);
    await untilRunning(site, "v1");
  }
  expect({ events: site.hub.events.length, reports: site.hub.reports.length }).toEqual(received);
  await site.stop();
  resume();
  await site.start();
  await waitFor(() => expect(site.events("drift").length).toBeGreaterThanOrEqual(3));
});
