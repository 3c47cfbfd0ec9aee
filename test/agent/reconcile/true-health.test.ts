import { expect, it } from "vitest";
import { buildReport } from "../../../agent/hub-link/report.ts";
import type { ReportItem } from "../../../shared/contract/messages/report.ts";
import { isHealthy } from "../../../shared/contract/messages/report.ts";
import { configMap, NOW } from "../../support/fleet.ts";
import { labSite } from "./lab-site.ts";

const till = configMap("till", { greeting: "v1" });

async function committedSite() {
  const site = await labSite();
  site.assign(1, [till]);
  await site.until("committed", () => site.state() === "committed 1.0.0");
  return site;
}

async function reportedItem(site: Awaited<ReturnType<typeof labSite>>): Promise<ReportItem> {
  const bundle = await site.run();
  const facts = { boot: "0".repeat(16), assignment: null, root: 1, record: 1, head: null, now: NOW, synced: true };
  const empty = { staleSince: null, holdReason: null, refused: [], prepared: [] };
  const [item] = buildReport({ ...facts, ...empty, bundles: bundle === null ? [] : [bundle] }).items;
  if (item === undefined) throw new Error("the bundle does not run");
  return item;
}

it("a version that is no longer on disk proves no health", async () => {
  const site = await committedSite();
  site.cache.deleteVersion(site.hold()?.running.digest ?? "");
  site.restart();
  await site.remove("till");
  site.skip(5_000);
  const item = await reportedItem(site);
  expect([isHealthy(item), item.waitingOn]).toEqual([false, expect.stringContaining("is not on disk")]);
  site.assign(1, [till]);
  await site.until("healthy", async () => isHealthy(await reportedItem(site)));
  expect(await site.data("till")).toEqual({ greeting: "v1" });
});

it("an object that cannot be put back is not healthy, until it is back", async () => {
  const site = await committedSite();
  await site.edit({ ...configMap("till", { greeting: "own" }), immutable: true });
  await site.until("unhealthy", async () => !isHealthy(await reportedItem(site)));
  expect((await reportedItem(site)).waitingOn).toMatch(/shop\/till.*immutable/);
  expect(await site.data("till")).toEqual({ greeting: "own" });
  await site.remove("till");
  site.skip(3_600_000);
  await site.until("healthy", async () => isHealthy(await reportedItem(site)));
  expect(await site.data("till")).toEqual({ greeting: "v1" });
});

it("a site without a synced clock waits for an assignment of its start, and reports no refusal", async () => {
  const site = await labSite();
  site.now({ time: { now: NOW, synced: false } });
  site.assign(1, [till]);
  expect(await site.run()).toBeNull();
  expect([site.reconciler().view.lastDecision?.decision, site.refusals()]).toMatchObject([{ reason: "no-clock" }, []]);
});
