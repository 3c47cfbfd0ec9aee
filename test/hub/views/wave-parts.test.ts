import { expect, test } from "vitest";
import { fleetView } from "../../../hub/views/fleet/fleet-view.ts";
import { crashingSites, waveParts } from "../../../hub/views/pages/wave-parts.ts";
import type { RunView, SiteView, WaveView } from "../../../shared/contract/api/fleet.ts";
import { digestOf } from "../rollout/samples.ts";
import { runOf, seen, siteOf, snapshotOf } from "./sample.ts";

test("a site that crashes with the version of the run is not green in its wave", () => {
  const crashesIn: Record<string, string> = { "s-1": "pos", "s-2": "menu", "s-3": "pos" };
  const members = [2, 2, 3, 2].map((version, index) =>
    siteOf(`s-${index + 1}`, { digest: digestOf(version).slice(0, 32) }),
  );
  const runs = [seen(runOf(Object.fromEntries(members.map(({ id }) => [id, [0, "succeeded"] as const]))))];
  const fleet = fleetView(snapshotOf({ members, runs }));
  const sites = fleet.sites.map((site): SiteView => {
    const bundle = crashesIn[site.id];
    return bundle === undefined ? site : { ...site, state: "crashing", findings: [{ cause: "crashing", bundle }] };
  });
  const run = fleet.runs[0] as RunView;
  expect(waveParts(run.waves[0] as WaveView, crashingSites(run, sites))).toMatchObject([
    { text: "updated", tone: "good", count: 3 },
    { text: "crashing", tone: "bad", count: 1 },
  ]);
});

test("a site that breaks after its update is unhealthy in its wave, however long that lasts", () => {
  const sites = [
    { outcome: "verifying", note: "unhealthy" },
    { outcome: "timedOut", note: "unhealthy" },
    { outcome: "timedOut" },
  ];
  expect(waveParts({ sites, counts: { verifying: 1, timedOut: 2 } } as WaveView, new Set())).toMatchObject([
    { text: "unhealthy", count: 2 },
    { text: "failed", count: 1 },
  ]);
});
