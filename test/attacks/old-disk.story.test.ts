import { cpSync, rmSync } from "node:fs";
import { expect, it } from "vitest";
import type { SignedBundle } from "../support/fleet.ts";
import { waitFor } from "../support/wait.ts";
import { type AttackedSite, runningSite, untilCommitted, untilRunning, v } from "./site.ts";

/** The agent's volume is replaced by an earlier copy, while the cluster stays as it is. */

const TILL = "/api/v1/namespaces/shop/configmaps/till";

/** Copies the agent's folder, and returns a function that starts the agent with this copy. */
async function copyDisk(site: AttackedSite): Promise<() => Promise<void>> {
  const copy = `${site.dataDir}-copy`;
  await site.stop();
  cpSync(site.dataDir, copy, { recursive: true });
  await site.start();
  return async () => {
    await site.wipeDisk();
    cpSync(copy, site.dataDir, { recursive: true });
    rmSync(copy, { recursive: true });
    await site.start();
  };
}

async function commit(site: AttackedSite, version: SignedBundle): Promise<void> {
  site.owner.publish(version);
  await site.assign(version);
  await untilCommitted(site, version);
}

const untilBackedUp = (site: AttackedSite, pair: string) =>
  waitFor(async () => {
    const { body } = await site.kube("GET", "/api/v1/namespaces/skerry-system/secrets/skerry-site");
    expect(atob((body["data"] as Record<string, string>)["marks.json"] ?? "")).toContain(`"pair":${pair}`);
  });

async function siteWithBackup(): Promise<AttackedSite> {
  const site = await runningSite();
  const namespace = { apiVersion: "v1", kind: "Namespace", metadata: { name: "skerry-system" } };
  await site.kube("POST", "/api/v1/namespaces", namespace, "application/json");
  return site;
}

it("writes no version below the marks of the cluster, says why, and takes a newer version", async () => {
  const site = await siteWithBackup();
  const restore = await copyDisk(site);
  await commit(site, v(2, { floor: [1, 2] }));
  await untilBackedUp(site, "[1,2]");
  const written = (await site.kube("GET", TILL)).body["metadata"];
  // The hub stays with the assignment of the copy, so the site learns as little as when offline.
  await site.stop();
  await site.assign(v(1), { number: 1 });
  await restore();
  const untilExplained = async () => {
    const before = site.hub.reports.length;
    await waitFor(() =>
      expect(site.hub.reports.slice(before).at(-1)).toMatchObject({
        items: [],
        refused: [{ bundle: "pos", code: "rollback" }],
      }),
    );
  };
  await untilExplained();
  expect(site.logged.join()).toContain("the agent's disk is an old copy: it has pos 1.0.0");
  // At the second start, the disk already has the marks of the cluster.
  await site.stop();
  await site.start();
  await untilExplained();
  expect((await site.kube("GET", TILL)).body["metadata"]).toEqual(written);
  site.owner.publish(v(3));
  await site.assign(v(3), { number: 9 });
  await untilRunning(site, "v3");
});

it("still heals a site that was rolled back below its marks", async () => {
  const site = await siteWithBackup();
  await commit(site, v(2));
  await site.assign(v(1), { back: true });
  await untilCommitted(site, v(1));
  const restore = await copyDisk(site);
  await untilBackedUp(site, "[1,2]");
  await site.stop();
  await site.kube("DELETE", TILL);
  await restore();
  await untilRunning(site, "v1");
  expect(site.logged.join()).not.toContain("old copy");
});
