import { expect, it } from "vitest";
import { cycleInputsKey } from "../../../agent/reconcile/cycle-inputs.ts";
import { HEAD_NAMESPACE } from "../../../shared/contract/documents/fleet-head.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import type { AssignmentSet } from "../../../shared/contract/messages/assignment.ts";
import { keys, NOW, rootDocument, sign, signedBundle, signedRoot } from "../../support/fleet.ts";
import { pullingSite } from "../sources/site.ts";

const HOUR = 3_600_000;
const inHours = (hours: number) => formatTimestamp(NOW + hours * HOUR);

it("changes with a new version and with each expiry, but not with a poll without news", async () => {
  const site = pullingSite();
  const roles = { ...rootDocument().roles, head: { keys: ["root2"], threshold: 1 } };
  const head = { fleet: "shops", number: 1, createdAt: inHours(0), root: 2, newest: {} };
  site.publishRoot(2, signedRoot({ number: 2, roles, head: { freshFor: "2d" } }));
  site.publishHead(sign(head, HEAD_NAMESPACE, { root2: keys.root2 }));
  const set = { expires: inHours(10), items: [{ notAfter: inHours(5) }] } as AssignmentSet;
  let last = "";
  const hasNewsAfter = async (hours: number): Promise<boolean> => {
    await site.pull();
    const before = last;
    last = cycleInputsKey(site.cache, site.trust(), set, { now: NOW + hours * HOUR, synced: true });
    return last !== before;
  };
  expect([await hasNewsAfter(0), await hasNewsAfter(1)]).toEqual([true, false]);
  site.publish(signedBundle());
  const news: number[] = [];
  for (const hours of [2, 3, 6, 7, 11, 12, 49, 50]) if (await hasNewsAfter(hours)) news.push(hours);
  expect(news).toEqual([2, 6, 11, 49]);
});
