import { describe, expect, it } from "vitest";
import { configMap, keys, line, rootDocument, signedBundle, signedRoot, signedSite } from "../support/fleet.ts";
import { waitFor } from "../support/wait.ts";
import { attackedSite, runningSite, untilCommitted, untilRefused, untilReported, untilRunning, v } from "./site.ts";

/** An attacker has a key of the fleet's owners, or of another site. */

describe("a stolen bundle key", () => {
  it("signs nothing new once a root removed it; the running version stays, with a flag", async () => {
    const site = await runningSite();
    const hubs = [{ url: site.hub.url, ca: "" }];
    const bundles = rootDocument().bundles.map((delegation) => ({ ...delegation, keys: ["root2"] }));
    site.owner.root(2, signedRoot({ number: 2, hubs, bundles }));
    site.owner.publish(v(2));
    await site.assign(v(2));
    await untilRefused(site, "threshold");
    await waitFor(() => expect(site.item()?.flags).toContain("key-left"));
    expect(await site.greeting()).toBe("v1");
    await site.stop();
    await site.start();
    await untilCommitted(site, v(1));
    const signedWithNewKey = v(3, {}, { root2: keys.root2 });
    site.owner.publish(signedWithNewKey);
    await site.assign(signedWithNewKey);
    await untilRunning(site, "v3");
  });

  it("has signed nothing that is still valid once the epoch is raised", async () => {
    const site = await runningSite();
    const hubs = [{ url: site.hub.url, ca: "" }];
    const bundles = rootDocument().bundles.map((delegation) => ({ ...delegation, epoch: 2 }));
    site.owner.publish(v(7));
    site.owner.root(2, signedRoot({ number: 2, hubs, bundles }));
    await untilReported(site, { root: 2 });
    await site.assign(v(7));
    await untilRefused(site, "floor");
    expect(await site.greeting()).toBe("v1");
    const inNewEpoch = v(2, { epoch: 2, floor: [2, 2] });
    site.owner.publish(inNewEpoch);
    await site.assign(inNewEpoch, { pair: [2, 2] });
    await untilRunning(site, "v2");
  });
});

it("a site that was off for five roots follows them all", async () => {
  const site = await runningSite();
  await site.stop();
  const hubs = [{ url: site.hub.url, ca: "" }];
  const roles = { ...rootDocument().roles, root: { keys: ["root2"], threshold: 1 } };
  for (const number of [2, 3, 4, 5, 6]) {
    const signers = number === 2 ? { root: keys.root, root2: keys.root2 } : { root2: keys.root2 };
    site.owner.root(number, signedRoot({ number, hubs, roles }, signers));
  }
  await site.start();
  await untilReported(site, { root: 6 });
  expect(site.item()?.state).toBe("committed");
});

it("refuses a site record without the site's own report key", async () => {
  const site = await runningSite();
  site.owner.record(signedSite({ number: 2, reportKeys: [line(keys.stranger)] }));
  await untilRefused(site, "record");
  expect(site.hub.reports.at(-1)?.record).toBe(1);
});

it("a retired site starts nothing new and keeps its version", async () => {
  const site = await runningSite();
  site.owner.record(signedSite({ number: 2, retired: true }));
  await untilReported(site, { record: 2 });
  site.owner.publish(v(2));
  await site.assign(v(2), { record: 2 });
  await untilReported(site, { assignment: [1, 2] });
  expect([await site.greeting(), site.item()?.state]).toEqual(["v1", "committed"]);
});

it("removing a bundle deletes its own objects only", async () => {
  const site = await attackedSite();
  site.owner.record(signedSite({ number: 2, bundles: ["pos*"] }));
  const other = signedBundle({ name: "pos-two" }, [configMap("other")]);
  site.owner.publish(v(1));
  site.owner.publish(other, { name: "pos-two" });
  await site.assign(v(1), { record: 2 }, [other]);
  await untilCommitted(site, v(1));
  await untilCommitted(site, other, "pos-two");
  const removal = signedBundle({ seq: 2, remove: true, floor: [1, 1] }, []);
  site.owner.publish(removal);
  await site.assign(removal, { record: 2 }, [other]);
  await untilCommitted(site, removal);
  expect(await site.greeting()).toBeNull();
  expect(await site.greeting("other")).toBe("hello");
});
