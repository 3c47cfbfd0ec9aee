import { describe, expect, it } from "vitest";
import { kindNamed } from "../../lab/kube/catalog.ts";
import { DEADLINE_MS, HOLD_MS, seqOf } from "./phased-bundle.ts";
import { openShop, type Shop } from "./shop.ts";

/** The version of each object in the cluster, such as `db 2`. */
function contentOf({ lab }: Shop, resource: string): string[] {
  return lab.store.list(kindNamed(resource)).map((object) => `${object.metadata.name} ${seqOf(object)}`);
}

/** Version 1 is committed, and both migrations of version 2 run. */
async function migrating(options?: Parameters<typeof openShop>[0]): Promise<Shop> {
  const shop = await openShop(options);
  await shop.release(1);
  await shop.finish();
  await shop.release(2);
  await shop.endPods("ready", "db");
  expect(contentOf(shop, "jobs")).toEqual(["copy-a 2", "copy-b 2"]);
  return shop;
}

describe("a first version", () => {
  it.each([
    ["a failed Job", (shop: Shop) => shop.endPods("crash", "copy-a")],
    ["its deadline", (shop: Shop) => shop.pass(DEADLINE_MS)],
  ])("applies no later phase after %s, and leaves the application that it takes over", async (_, fail) => {
    const shop = await openShop({ noReturn: false });
    await shop.runElsewhere();
    await shop.release(1);
    await shop.endPods("ready", "db");
    await fail(shop);
    expect(shop.state()).toBe("failed 1.0.0");
    expect(contentOf(shop, "deployments")).toEqual(["app 0", "db 1"]);
    expect([contentOf(shop, "jobs"), await shop.site().names()]).toEqual([["copy-a 1", "copy-b 1"], []]);
  });

  it("goes on in order when a phase completes late, and reports no drift for that", async () => {
    const shop = await openShop({ noReturn: false });
    await shop.release(1);
    await shop.pass(DEADLINE_MS);
    await shop.finish();
    expect([shop.state(), contentOf(shop, "deployments")]).toEqual(["failed 1.0.0", ["app 1", "db 1"]]);
    expect([shop.broken, shop.site().events()]).toEqual([[], ["applying", "failed"]]);
  });
});

describe("a `noReturn` Job", () => {
  it("that succeeds while its first Pod is on a dead node lets the update go on", async () => {
    const shop = await migrating({ backoffLimit: 6 });
    await shop.failNode();
    await shop.finish();
    expect([shop.state(), shop.broken]).toEqual(["committed 1.1.0", []]);
  });

  it("that Kubernetes calls failed because its node died prevents the rollback", async () => {
    const shop = await migrating();
    await shop.failNode();
    await shop.endPods("ready", "db");
    await shop.deleteDeadNodes();
    expect([shop.state(), shop.broken]).toEqual(["stuck 1.1.0", []]);
  });

  it("that has succeeded prevents the rollback, although its phase fails", async () => {
    const shop = await migrating();
    await shop.endPods("ready", "copy-a");
    await shop.endPods("crash", "copy-b");
    expect([shop.state(), shop.broken]).toEqual(["stuck 1.1.0", []]);
  });

  it("that runs past the deadline stays, and its success completes the update", async () => {
    const shop = await migrating();
    await shop.pass(DEADLINE_MS);
    expect(shop.state()).toBe("stuck 1.1.0");
    const { words } = shop.site().cache.nextEventBatch(100).at(-1) ?? {};
    expect(words).toContain("no rollback while batch/v1 Job shop/copy-a may still succeed");
    await shop.finish();
    expect([shop.state(), shop.broken]).toEqual(["committed 1.1.0", []]);
  });

  it.each([0, DEADLINE_MS])("that fails after %d ms lets the site roll back", async (ms) => {
    const shop = await migrating();
    await shop.pass(ms);
    await shop.endPods("crash", "copy-a", "copy-b");
    await shop.finish();
    expect([shop.state(), shop.broken]).toEqual(["reverted 1.0.0", []]);
  });

  it("that the API server refuses lets the site roll back", async () => {
    const shop = await openShop();
    await shop.release(1);
    await shop.finish();
    shop.lab.forbid.push({ user: "skerry", verb: "patch", resource: "jobs.batch" });
    await shop.release(2);
    await shop.endPods("ready", "db");
    expect(contentOf(shop, "jobs")).toEqual([]);
    await shop.pass(DEADLINE_MS);
    await shop.finish();
    expect(shop.state()).toBe("reverted 1.0.0");
  });

  it("that runs is not stopped for an older version, and counts as done when a newer one stops it", async () => {
    const shop = await migrating();
    await shop.release(1, { back: true });
    expect(shop.state()).toBe("applying 1.1.0");
    await shop.release(3);
    await shop.pass(DEADLINE_MS);
    expect([shop.state(), shop.broken]).toEqual(["stuck 1.2.0", []]);
  });
});

it("a version between the committed one and an unfinished one runs its Jobs", async () => {
  const shop = await openShop();
  await shop.release(1);
  await shop.finish();
  await shop.release(3);
  await shop.release(2);
  await shop.finish();
  expect([shop.state(), shop.broken]).toEqual(["committed 1.1.0", []]);
});

it("after the loss of the disk, the Job of another version does not count as that of this one", async () => {
  const shop = await migrating();
  shop.assign(3);
  await shop.loseDisk();
  await shop.settle();
  await shop.finish();
  expect([shop.state(), shop.broken]).toEqual(["committed 1.2.0", []]);
});

describe("after a move of the agent", () => {
  it("the deadline goes on", async () => {
    const shop = await migrating({ noReturn: false });
    await shop.pass(DEADLINE_MS / 2);
    shop.restart();
    await shop.pass(DEADLINE_MS / 2 - HOLD_MS);
    expect(shop.state()).toBe("applying 1.1.0");
    await shop.pass(HOLD_MS);
    expect(shop.state()).toBe("reverting 1.0.0");
  });

  it("a good version has the time to be healthy for long enough again", async () => {
    const shop = await migrating({ noReturn: false });
    await shop.pass(DEADLINE_MS - 60_000);
    shop.restart();
    await shop.pass(90_000);
    await shop.finish();
    expect(shop.state()).toBe("committed 1.1.0");
  });
});
