import { expect, onTestFinished, test } from "vitest";
import { formatTimestamp } from "../../../shared/documents/schema-types.ts";
import { waitFor } from "../../support/wait.ts";
import { DAY_MS, MirrorLab } from "../mirror/mirror-lab.ts";
import { HubLab } from "./hub-lab.ts";

function withSites<Lab extends HubLab>(lab: Lab, count: number): Lab {
  onTestFinished(() => lab.end());
  for (let index = 1; index <= count; index += 1) lab.addSite(`s-${index}`, {});
  return lab;
}

test("one decision reaches more sites than the hub signs for at once", async () => {
  const lab = withSites(new HubLab(), 256);
  lab.publish(1);
  await lab.start();
  const sites = [...lab.sites.values()];
  await Promise.all(sites.map((site) => site.report()));
  lab.deploy("kind: Rollout/v1\nbundle: pos\nversion: 1.0.0\nsites: {}\n");
  await waitFor(() => {
    lab.clock.advance(1_000);
    expect(sites.filter((site) => site.version("pos") === "1.0.0").length).toBe(256);
  });
  expect(lab.commits.map(({ batch }) => batch.assignments?.length)).toContain(256);
});

test("the retention reaches more sites than one transaction takes", async () => {
  const lab = withSites(new MirrorLab(), 60);
  lab.retentionMs = 3 * DAY_MS;
  lab.release(1);
  await lab.start();
  const send = async (first: number, length: number): Promise<void> => {
    const at = formatTimestamp(lab.clock.now());
    const events = Array.from({ length }, (_, index) => ({ kind: "started" as const, at, number: first + index }));
    await Promise.all([...lab.sites.values()].map((site) => site.event(...events)));
  };
  const firstEvents = async (): Promise<number> =>
    (await lab.store.events({ limit: 10_000 })).filter(({ site, event }) => site !== "" && event.number === 1).length;
  await send(1, 1);
  await lab.play(1);
  // A site's newest 100 events never expire.
  await send(2, 100);
  expect(await firstEvents()).toBe(60);
  await lab.play(1, 4 * DAY_MS);
  expect(await firstEvents()).toBe(0);
});
