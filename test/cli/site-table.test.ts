import { expect, test } from "vitest";
import type { CliContext } from "../../cli/context.ts";
import { printSites } from "../../cli/inspect/site-table.ts";
import { siteRows } from "../../hub/views/sites/site-list.ts";
import { NOW, runOf, seen, siteOf, snapshotOf } from "../hub/views/sample.ts";

test("a copied disk is named once, although it also holds the site's update", () => {
  const site = siteOf("s-1", {}, { site: { cloned: { since: NOW, connectedAt: NOW } } });
  const snapshot = snapshotOf({ members: [site], runs: [seen(runOf({ "s-1": [0, "held"] }))] });
  const lines: string[] = [];
  const context = { print: (rows: string[]) => lines.push(...rows) } as unknown as CliContext;
  printSites(context, [siteRows(snapshot, new Map())(site)], "csv");
  expect(lines.join().match(/a disk was copied/g)).toHaveLength(1);
});
