import { expect, onTestFinished, test } from "vitest";
import type { UnnumberedReport } from "../../../agent/hub-link/report.ts";
import { validate } from "../../../shared/contract/documents/validate.ts";
import { isHealthy, report } from "../../../shared/contract/messages/report.ts";
import { noJournal } from "../../../shared/ports.ts";
import { systemClock } from "../../../shared/process/system-clock.ts";
import { waitFor } from "../../support/wait.ts";
import { storeOnDisk } from "../store/full-disk.ts";
import { labSite } from "./lab-site.ts";
import { siteLoop } from "./site-loop.ts";

const till = (greeting: string) => [
  { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "till", namespace: "shop" }, data: { greeting } },
];

async function installed() {
  const disk = { isFull: false };
  const site = await labSite(noJournal, { store: storeOnDisk(":memory:", disk) });
  site.assign(1, till("first"));
  await site.until("committed", () => site.state() === "committed 1.0.0");
  return { site, disk };
}

/** The loop of an agent that has just started. While `faults.cycle` is set, each cycle throws it. */
function startLoop(site: Awaited<ReturnType<typeof labSite>>, faults: { cycle: string | null }) {
  const sent: UnnumberedReport[] = [];
  const loop = siteLoop({
    store: site.cache,
    kube: site.kube,
    live: site.live(),
    clock: systemClock,
    hubSession: { sendReport: async (each: UnnumberedReport) => void sent.push(each), wakeIn: () => null },
    backupSync: {
      areVersionMarksKnown: () => true,
      sync: () => {
        if (faults.cycle !== null) throw new Error(faults.cycle);
      },
    },
    trust: () => site.trust,
  });
  onTestFinished(() => loop.stop());
  return async () => {
    sent.length = 0;
    loop.wake();
    await waitFor(() => expect(sent.length).toBeGreaterThan(0));
    return validate(report, { number: 1, ...sent.at(-1) }, "report");
  };
}

test("on a full disk the agent heals drift, and starts an update only when there is room", async () => {
  const { site, disk } = await installed();
  site.assign(2, till("second"));
  disk.isFull = true;
  await expect(site.run()).rejects.toThrow("the disk is full");
  await site.remove("till");
  await site.until("healed", async () => (await site.data("till")) !== undefined);
  expect([site.state(), await site.data("till")]).toEqual(["committed 1.0.0", { greeting: "first" }]);
  disk.isFull = false;
  site.cache.retryDisk();
  await site.until("updated", () => site.state() === "committed 1.1.0");
  expect(site.events()).toContainEqual(expect.stringMatching(/^drift .*till/));
});

test("the report names a full disk until there is room, and an older hub sees no healthy bundle", async () => {
  const { site, disk } = await installed();
  const nextReport = startLoop(site, { cycle: null });
  disk.isFull = true;
  site.cache.nextReportNumber();
  const full = await nextReport();
  expect(full.problem).toEqual({ kind: "storage", message: expect.stringContaining("the disk is full") });
  expect(full.items.map(isHealthy)).toEqual([true]);
  disk.isFull = false;
  await waitFor(async () => expect((await nextReport()).problem).toBeUndefined());
});

test("a failed cycle is reported, from the first one on, and proves no health", async () => {
  const { site } = await installed();
  const faults: { cycle: string | null } = { cycle: null };
  const nextReport = startLoop(site, faults);
  for (const error of ["from the start", "later"]) {
    faults.cycle = error;
    await waitFor(async () =>
      expect(await nextReport()).toMatchObject({
        problem: { kind: "cycle", message: expect.stringContaining(error) },
        items: [{ bundle: "pos", state: "committed", healthyFor: 0, waitingOn: expect.stringContaining(error) }],
      }),
    );
    expect((await nextReport()).items.map(isHealthy)).toEqual([false]);
    faults.cycle = null;
    await waitFor(async () => expect((await nextReport()).problem).toBeUndefined());
  }
});
