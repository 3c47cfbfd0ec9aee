import { strict as assert } from "node:assert";
import type { Snapshot } from "../../hub/views/snapshot.ts";
import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import { completed } from "../hub/rollout/outlook.ts";
import { targetOf } from "../hub/rollout/samples.ts";
import { seen } from "../hub/views/sample.ts";
import { nodeOf } from "../support/facts.ts";
import { type Check, counts } from "./check.ts";
import { calm, memberFor, runFor, SHOPS } from "./scenes.ts";

/** The first five shops have an old kernel, and failed. s-0006 has a dead node and a full disk. */
function machines(now: number): Snapshot {
  const members = SHOPS.map((shop, index) => {
    const member = memberFor(shop, index < 5 ? "failed" : "runs2", now);
    const troubled = [
      nodeOf("box-2", { notReadySince: formatTimestamp(now - 600_000) }),
      nodeOf("box-1", { diskFree: 5, memoryUsed: 90, cpuUsed: 90 }),
    ];
    const nodes = index === 5 ? troubled : [nodeOf("box-1", index < 5 ? { kernel: "5.15.0-91-generic" } : {})];
    const facts = { nodes, certificateEnds: formatTimestamp(now + 200 * 86_400_000) };
    if (member.site.report !== null) Object.assign(member.site.report.body, { facts, at: formatTimestamp(now) });
    return member;
  });
  const outcomes = Object.fromEntries(SHOPS.map(({ id }, index) => [id, index < 5 ? "failed" : "succeeded"] as const));
  const run = runFor(outcomes, { kind: "completed", at: now - 60_000 }, now);
  const { digest, pair, floor } = targetOf(2);
  const version = {
    kind: "accepted",
    digest,
    pair,
    floor,
    variables: {},
    filesChecked: true,
    ref: { branch: "bundles/pos", id: "1", version: "1.2.0" },
    images: [`registry.example.com/till:1.2.0@sha256:${digest}`],
    publication: { createdAt: formatTimestamp(now), signedBy: [], source: { repo: "", commit: "", path: "" } },
  } as const;
  return {
    ...calm(now),
    members,
    bundles: new Map([["pos", new Map([["1.2.0", version]])]]),
    runs: [seen(run, completed({ healthy: 21, of: 26 }))],
  };
}

export const MACHINES_CHECK: Check = {
  what: "the machines of sites are shown, found, and compared where a run has failed",
  run: async (stage) => {
    stage.hub.show(machines(Date.now()));
    const page = await stage.open();
    const attention = await page.getByRole("region", { name: "Needs attention" }).innerText();
    assert.match(attention, /s-0006: node box-2 is not ready since.*The disk of 1 site is nearly full/s);
    await stage.shot(page, "machines-fleet");
    await page.getByRole("link", { name: "Sites", exact: true }).click();
    for (const [text, sites] of [
      ["kernel=5.15", 5],
      ["registry.example.com/till:1.2.0", 21],
      ["till:1.1.0", 0],
    ] as const) {
      await page.getByLabel("Find").fill(text);
      await counts(page.locator(".site-table tbody tr"), sites);
    }
    const site = await stage.open({}, "sites/s-0006?tab=machines");
    assert.match(await site.getByRole("region", { name: "Machines" }).innerText(), /box-2\s+not ready since/);
    await site.getByText("memory 90 to 100 % used, processor 90 to 100 % used").waitFor();
    await stage.shot(site, "machines-site");
    await site.getByRole("link", { name: "Overview" }).click();
    await site.getByText("90 % or more of the memory of node box-1 is used").waitFor();
    await site.getByText("the processor of node box-1 is very busy").waitFor();
    const run = await stage.open({}, "rollouts/pos");
    await run.getByText("all 5 failed sites have kernel 5.15; none of the 21 others has").waitFor();
    await stage.shot(run, "machines-run");
  },
};
