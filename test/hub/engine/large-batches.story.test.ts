import { expect, onTestFinished, test } from "vitest";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { systemClock } from "../../../shared/process/system-clock.ts";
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
  lab.deploy("kind: Rollout/v1\nbundle: pos\nversion: 1.0.0\nsites: {}\nwaves: []\n");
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

test("a busy hub decides about a success within a second, and about a failure at once", async () => {
  const lab = withSites(new HubLab(), 200);
  lab.publish(1);
  await lab.start();
  const sites = [...lab.sites.values()];
  await Promise.all(sites.map((site) => site.report()));
  lab.site("s-2").sick.add("1.0.0");
  lab.deploy("kind: Rollout/v1\nbundle: pos\nversion: 1.0.0\nsites: {}\nwaves: []\n");
  await waitFor(() => {
    lab.clock.advance(1_000);
    expect(sites.every((site) => site.version("pos") === "1.0.0")).toBe(true);
  });
  // From here on, all work takes time. Only a decision takes long enough for the hub to rest.
  const { clock } = lab;
  const [monotonic, after] = [clock.monotonic.bind(clock), clock.after.bind(clock)];
  let workMs = 0;
  clock.monotonic = () => monotonic() + (workMs += 25);
  clock.after = (ms, run) => (ms < 50 ? systemClock.after(0, run) : after(ms, run));
  const outcomeAt = async (id: string): Promise<string | undefined> => {
    await lab.settle();
    return lab.run("pos-1").run.sites.get(id)?.outcome;
  };
  await lab.site("s-3").report();
  expect(await outcomeAt("s-3")).toBe("succeeded");
  await lab.site("s-1").report();
  expect(await outcomeAt("s-1")).toBe("notified");
  clock.advance(1_000);
  expect(await outcomeAt("s-1")).toBe("succeeded");
  await lab.site("s-2").report();
  expect(await outcomeAt("s-2")).toBe("failed");
});
