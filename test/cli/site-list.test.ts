import { expect, test } from "vitest";
import { runSkerry } from "../../cli/program.ts";
import type { FleetMember } from "../../hub/fleet/site.ts";
import { siteList } from "../../shared/contract/api/site.ts";
import type { ReportItem } from "../../shared/contract/messages/report.ts";
import { ScriptedHub } from "../hub/http/hub.ts";
import { serveApi } from "../hub/http/serve.ts";
import { digestOf } from "../hub/rollout/samples.ts";
import { NOW, siteOf, snapshotOf } from "../hub/views/sample.ts";

const OTHERS = ["a", "b", "c", "d", "e", "f", "g"];
const SICK = { healthyFor: 0, waitingOn: "it crashes", objects: { total: 1, healthy: 0, drifted: 0 } };

/** The first `sick` of the further bundles are unhealthy. */
function withOthers(member: FleetMember, sick = 0): FleetMember {
  const item = siteOf(member.id).site.report?.body.items[0] as ReportItem;
  member.site.report?.body.items.push(
    ...OTHERS.map((bundle, index) => ({ ...item, bundle, ...(index < sick && SICK) })),
  );
  return member;
}

test("with many bundles, the table of sites needs only those that differ, and JSON has all", async () => {
  const members = [
    withOthers(siteOf("s-1", {}, { assigned: 1 })),
    withOthers(siteOf("s-2", { digest: digestOf(2).slice(0, 32) })),
    withOthers(siteOf("s-3", {}, { assigned: 2 })),
    withOthers(siteOf("s-4"), 4),
    withOthers(siteOf("s-5"), 5),
  ];
  const { url, read } = await serveApi(new ScriptedHub(snapshotOf({ members })));
  const list = async (...args: string[]): Promise<string> => {
    const lines: string[] = [];
    const print = (line: string): void => void lines.push(line);
    await runSkerry(["site", "ls", ...args], {
      folder: "/",
      now: NOW,
      env: { SKERRY_HUB: url },
      print,
      printError: print,
    });
    return lines.join("\n");
  };
  const { sites } = await read(siteList, "/api/v1/sites?brief=true");
  expect(sites.map(({ bundles }) => bundles.length)).toEqual([0, 1, 1, 8, 8]);
  expect((await list()).split("\n")).toEqual(
    [
      /DIFFERS FROM THE FLEET/,
      /^s-1 +healthy +- +-$/,
      /^s-2 +healthy +pos \S+ +-$/,
      /^s-3 .* pos \S+ -> /,
      /^s-4 +unhealthy +- .*it crashes/,
      /^s-5 +unhealthy +- +5 bundles are not healthy$/,
    ].map((line) => expect.stringMatching(line)),
  );
  expect(JSON.parse(await list("-o", "json"))[0].bundles).toHaveLength(8);
});
