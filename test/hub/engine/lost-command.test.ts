import { expect, onTestFinished, test } from "vitest";
import { problemsOf } from "../../../hub/features/alerts/problems.ts";
import { fleetView } from "../../../hub/views/fleet/fleet-view.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { byKind } from "../alerts/by-kind.ts";
import { attentionOf } from "../views/shown.ts";
import { type HubLab, hubWithSites, rollout } from "./hub-lab.ts";

const BY = { who: "kim", reason: "wrong receipts" };
const COMMANDS: Record<string, (lab: HubLab) => Promise<unknown>> = {
  pause: ({ hub }) => hub.act({ ...BY, run: "pos-1", verb: "pause" }),
  "fleet pause": ({ hub }) => hub.actOnFleet({ ...BY, verb: "pause" }),
  hold: ({ hub }) => hub.actOnSite({ ...BY, site: "s-2", verb: "hold" }),
};

async function startWithSites(lab: HubLab): Promise<void> {
  await lab.start();
  for (const site of lab.sites.values()) await site.hello({ report: site.acks.at(-1)?.report ?? 0 });
  await lab.settle();
}

test.for(Object.entries(COMMANDS))("sites prove that a snapshot of the hub lacks only a %s", async ([, command]) => {
  const lab = await hubWithSites();
  onTestFinished(() => lab.end());
  lab.deploy(rollout("1.0.0"));
  await lab.pass(8);
  await lab.kill();
  const putBack = lab.copyStore();
  const lost = expect.stringContaining(
    `a pause or a revert since ${formatTimestamp(lab.clock.now())} may have been lost`,
  );
  await startWithSites(lab);
  await command(lab);
  await lab.settle();
  // As the agent does, a site reports at once if an acknowledgement asks for that.
  for (const site of lab.sites.values()) if (site.acks.at(-1)?.full) await site.report();
  await lab.settle();
  await lab.kill();

  await putBack(false);
  lab.clock.advance(5_000);
  await startWithSites(lab);
  await lab.pass(30);
  expect([...lab.sites.values()].map((site) => site.version("pos"))).toEqual(["1.0.0", undefined]);
  const attention = () => attentionOf(fleetView(lab.hub.read()));
  expect(attention()).toMatchObject([{ key: "restored", reason: lost }]);
  const { restored } = byKind(problemsOf(lab.hub.read(), new Map(), { offline: 0, stuck: 0, backup: 0 }));
  expect(restored.get("hub")).toMatchObject({ afterMs: 0, words: lost });

  await lab.hub.actOnFleet({ ...BY, verb: "resume" });
  expect(attention()).toEqual([]);
});

test("a command asks no more than 20 sites for a report", async () => {
  const lab = await hubWithSites(Array.from({ length: 21 }, () => ({})));
  onTestFinished(() => lab.end());
  for (const site of lab.sites.values()) await site.hello();
  await lab.pass(1);
  await lab.hub.actOnFleet({ ...BY, verb: "pause" });
  await lab.settle();
  expect([...lab.sites.values()].filter(({ acks }) => acks.at(-1)?.full)).toHaveLength(20);
});
