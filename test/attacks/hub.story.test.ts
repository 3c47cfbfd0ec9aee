import { describe, expect, it } from "vitest";
import { stringifySorted } from "../../shared/contract/documents/canonical-json.ts";
import { FRAME_NAMESPACE, topicOf } from "../../shared/contract/messages/protocol.ts";
import { encodeFrame } from "../../shared/crypto/signed-message.ts";
import { keys, rootDocument, signedRoot } from "../support/fleet.ts";
import { waitFor } from "../support/wait.ts";
import { at, runningSite, untilCommitted, untilRefused, untilReported, untilRunning, v } from "./site.ts";

/** An attacker controls the hub, its assign key, or the broker. */

describe("a rollback", () => {
  it("without `back` is refused, and the site keeps its version", async () => {
    const site = await runningSite(3);
    await site.assign(v(1));
    await waitFor(() => expect(site.item()?.waitingOn).toMatch(/ahead|rollback/));
    expect([await site.greeting(), site.item()?.state]).toEqual(["v3", "committed"]);
  });

  it("below the floor is refused even with `back`; the site's previous version is allowed", async () => {
    const site = await runningSite(4);
    await site.assign(v(1), { back: true });
    await untilRefused(site, "floor");
    expect(await site.greeting()).toBe("v4");
    await site.assign(v(3), { back: true });
    await untilRunning(site, "v3");
  });

  it("is refused after the data folder was lost: the cluster has a backup of marks and keys", async () => {
    const site = await runningSite(4);
    await site.wipeDisk();
    await site.assign(v(1));
    await site.start();
    await untilRefused(site, "rollback");
    expect(await site.greeting()).toBe("v4");
    expect(site.refused()).not.toContain("record");
    await site.assign(v(4));
    await untilCommitted(site, v(4));
  });

  it("to the previous version is refused where the floor is the running version", async () => {
    const site = await runningSite();
    const final = v(2, { floor: [1, 2] });
    site.owner.publish(final);
    await site.assign(final);
    await untilCommitted(site, final);
    await site.assign(v(1), { back: true });
    await untilRefused(site, "floor");
    expect(await site.greeting()).toBe("v2");
  });
});

it("refuses a version before its signed pace allows it", async () => {
  const site = await runningSite();
  const paced = v(2, { createdAt: at(-1_000), scope: [{ sites: {}, after: "1h" }] });
  site.owner.publish(paced);
  await site.assign(paced);
  await untilRefused(site, "rushed");
  expect(await site.greeting()).toBe("v1");
});

it("refuses a version that requires a bundle which the site does not have", async () => {
  const site = await runningSite();
  const dependent = v(2, { requires: [{ bundle: "base", atLeast: "2.0.0" }] });
  site.owner.publish(dependent);
  await site.assign(dependent);
  await untilRefused(site, "requires");
  expect(await site.greeting()).toBe("v1");
});

it("keeps its bundles when the hub sends an empty assignment set", async () => {
  const site = await runningSite();
  const set = { fleet: "shops", site: "s-1", term: 1, number: 50, root: 1, expires: at(3_600_000), items: [] };
  await site.hub.send("down/assign", set, { retain: true });
  await untilReported(site, { assignment: [1, 50] });
  expect([await site.greeting(), site.item()?.state]).toEqual(["v1", "committed"]);
});

it("refuses the old assignment numbers of a restored hub until it has a higher term", async () => {
  const site = await runningSite(3);
  site.owner.publish(v(4));
  await site.assign(v(4), { number: 1 });
  await untilRefused(site, "assignment");
  expect(await site.greeting()).toBe("v3");
  await site.assign(v(4), { term: 2, number: 1 });
  await untilRunning(site, "v4");
});

it("refuses an assign key that a new root no longer names", async () => {
  const site = await runningSite();
  const hubs = [{ url: site.hub.url, ca: "" }];
  const roles = { ...rootDocument().roles, assign: { keys: ["root2"], threshold: 1 } };
  site.owner.root(2, signedRoot({ number: 2, hubs, roles }));
  await untilReported(site, { root: 2 });
  site.owner.publish(v(2));
  await site.assign(v(2), { number: 100 });
  await waitFor(() => expect(site.refused().join()).toMatch(/sender|signature|threshold|key/));
  expect(await site.greeting()).toBe("v1");
  await site.assign(v(2), { number: 1, key: keys.root2 });
  await untilRunning(site, "v2");
});

it("refuses an assignment that has expired", async () => {
  const site = await runningSite();
  site.owner.publish(v(2));
  await site.assign(v(2), { expires: at(-1_000) });
  await untilRefused(site, "assignment");
  expect(await site.greeting()).toBe("v1");
});

it("refuses the signed assignment of another site on its own topic", async () => {
  const site = await runningSite();
  site.owner.publish(v(2));
  const item = { bundle: "pos", version: "1.1.0", digest: v(2).digest, pair: [1, 2], record: 1, mode: "run" };
  const items = [{ ...item, run: "r", wave: "w", values: {} }];
  const set = { fleet: "shops", site: "s-2", term: 9, number: 9, root: 1, expires: at(3_600_000), items };
  const topic = topicOf("shops", "s-2", "down/assign");
  const namespace = FRAME_NAMESPACE["down/assign"];
  const frame = encodeFrame({ topic, namespace, json: stringifySorted(set), format: "deflate", key: keys.assign });
  await site.hub.raw(topicOf("shops", "s-1", "down/assign"), frame);
  await waitFor(() => expect(site.events("refused")).not.toEqual([]));
  expect(await site.greeting()).toBe("v1");
  await site.assign(v(2));
  await untilRunning(site, "v2");
});
