/** In the last step of each test, nothing outside the loop requests a cycle. */
import { expect, test } from "vitest";
import type { OwnerWindow } from "../../../agent/target/owner-rules.ts";
import { configMap } from "../../support/fleet.ts";
import { waitFor } from "../../support/wait.ts";
import { application, serviceFor } from "../checks/application.ts";
import { assignedLoop } from "./assigned-loop.ts";
import { deployment, labSite } from "./lab-site.ts";

/** After a jump of this length, the next routine cycle is still further off than a test waits. */
const SOON_MS = 150_000;
const DRY_RUN_PAUSE_MS = 60_000;
const till = (greeting: string) => [configMap("till", { greeting })];

test("a check that begins to fail after the commit is reported at once", async () => {
  let status = 200;
  const { port } = await application((_, response) => response.writeHead(status).end());
  const site = await labSite();
  const loop = assignedLoop(site);
  const check = { name: "open", service: "shop/till", port, http: { path: "/" }, interval: "1m", failureThreshold: 1 };
  const health = { holdFor: "0", deadline: "1h", checks: [check] };
  await loop.assign(site.shelve(1, [deployment("till", "ready"), serviceFor(port)], { health }));
  await loop.until(() => expect(site.state()).toBe("committed 1.0.0"));
  status = 500;
  loop.clock.jump(60_000);
  await waitFor(() => expect(JSON.stringify(loop.report())).toContain("Service shop/till answers 500"));
});

async function closedSite() {
  const site = await labSite();
  let window: OwnerWindow = { state: "open", changesAt: null };
  const loop = assignedLoop(site, { ownerState: () => ({ settings: {}, window, hold: null, approvals: new Map() }) });
  await loop.assign(site.shelve(1, till("v1")));
  await loop.until(() => expect(site.state()).toBe("committed 1.0.0"));
  window = { state: "closed", changesAt: loop.clock.now() + DRY_RUN_PAUSE_MS + SOON_MS, zone: "UTC" };
  const openWindow = async () => {
    // The dry run and the pause after it each end with a cycle, so both must be over first.
    await loop.until(() => expect(loop.report()?.prepared).toHaveLength(1));
    loop.clock.jump(DRY_RUN_PAUSE_MS);
    await loop.cycle();
    expect(loop.report()?.owner?.offers).toMatchObject([{ waitsFor: "window" }]);
    expect(await site.data("till")).toEqual({ greeting: "v1" });
    window = { state: "open", changesAt: null };
    loop.clock.jump(SOON_MS);
  };
  return { site, loop, openWindow };
}

test("a waiting update starts when the owner's window opens", async () => {
  const { site, loop, openWindow } = await closedSite();
  await loop.assign(site.shelve(2, till("v2")));
  await openWindow();
  await waitFor(async () => expect(await site.data("till")).toEqual({ greeting: "v2" }));
});

test("the site reports that a prepared version may start when the owner's window opens", async () => {
  const { site, loop, openWindow } = await closedSite();
  await loop.assign({ ...site.shelve(2, till("v2")), mode: "prepare" });
  await openWindow();
  await waitFor(() => expect(loop.report()?.owner?.offers.map(({ waitsFor }) => waitsFor)).toEqual([undefined]));
});
