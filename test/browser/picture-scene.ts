import type { RunStatus } from "../../hub/common/contract/run-status.ts";
import type { BundleVersion } from "../../hub/repository/repository-state.ts";
import { ProgressMap } from "../../hub/rollout/model/progress-map.ts";
import type { SiteProgress } from "../../hub/rollout/model/site-progress.ts";
import type { Snapshot } from "../../hub/views/snapshot.ts";
import type { SiteOutcome } from "../../shared/documents/rollout.ts";
import { ALL_COUNTED, sampleOf, targetOf } from "../hub/rollout/samples.ts";
import { seen } from "../hub/views/sample.ts";
import { type Doing, memberFor, rolling, runFor, type Shop } from "./scenes.ts";

const TOWNS = [
  ["north", 54.3, 10.1, 120],
  ["north", 53.6, 10.0, 150],
  ["west", 51.3, 6.9, 170],
  ["west", 50.1, 8.7, 90],
  ["south", 48.1, 11.6, 140],
  ["south", 48.8, 9.2, 80],
  ["east", 52.5, 13.4, 110],
] as const;
const WAVES = [5, 55, 800];

/** A version on its way to 860 shops, for the picture in the README. */
export function onItsWay(now: number): Snapshot {
  const shops = TOWNS.flatMap(([region, lat, lon, count], town) =>
    Array.from({ length: count }, (_, index): Shop => {
      // A spiral around the town, the same in each picture.
      const [angle, far] = [index * 2.4, 0.09 * Math.sqrt(index)];
      const labels = {
        region,
        lat: (lat + far * Math.sin(angle) * 0.6).toFixed(3),
        lon: (lon + far * Math.cos(angle)).toFixed(3),
      };
      return { id: `s-${String(town * 200 + index + 1).padStart(4, "0")}`, labels };
    }),
  );
  // The waves take shops from all towns.
  const ordered = shops
    .map((shop, index) => ({ shop, order: (index * 379) % shops.length }))
    .toSorted((a, b) => a.order - b.order);
  const placed = ordered.map(({ shop }, index) => {
    const wave = index < 5 ? 0 : index < 60 ? 1 : 2;
    const outcome: SiteOutcome =
      wave < 2
        ? "succeeded"
        : index < 330
          ? "succeeded"
          : index < 352
            ? "verifying"
            : index < 371
              ? "applying"
              : index % 23 === 0
                ? "offline"
                : "pending";
    return { shop, wave, outcome };
  });
  const base = runFor({}, { kind: "rolling", wave: 2, step: "opening", since: now - 1_500_000 }, now);
  const since = now - 60_000;
  const sites = placed.map(({ shop, wave, outcome }): [string, SiteProgress] => [
    shop.id,
    { wave, outcome, since, assignedAt: since, dueAt: null, code: null },
  ]);
  const plan = {
    ...base.plan,
    waves: base.plan.waves.map((wave, index) => ({
      ...wave,
      sites: sites.flatMap(([id, site]) => (site.wave === index ? [id] : [])),
    })),
  };
  const countOf = (wanted: SiteOutcome) =>
    sites.filter(([, { wave, outcome }]) => wave === 2 && outcome === wanted).length;
  const because: RunStatus = {
    kind: "moving",
    wave: "rest",
    healthy: countOf("succeeded"),
    of: (WAVES[2] ?? 0) - countOf("offline"),
    needed: Math.ceil(((WAVES[2] ?? 0) - countOf("offline")) * 0.98),
    waitingFor: sampleOf(
      "applying",
      ...placed.filter(({ outcome }) => outcome === "applying").map(({ shop }) => shop.id),
    ),
    ...ALL_COUNTED,
    offline: sampleOf("offline", ...placed.filter(({ outcome }) => outcome === "offline").map(({ shop }) => shop.id)),
  };
  const doing: Partial<Record<SiteOutcome, Doing>> = {
    succeeded: "runs2",
    verifying: "verifying",
    applying: "applying",
    offline: "offline",
  };
  const members = placed.map(({ shop, outcome }, index) =>
    memberFor(shop, index === 700 ? "unhealthy" : doing[outcome], now),
  );
  const { version, ...before } = targetOf(1);
  const source = { repo: "https://git.example.com/fleet.git", commit: base.commit, path: "bundles/pos" };
  const published: BundleVersion = {
    kind: "accepted",
    ref: { branch: "bundles/pos", id: base.commit, version },
    ...before,
    variables: {},
    filesChecked: true,
    publication: { createdAt: "2026-10-01T08:00:00Z", signedBy: ["release"], source },
  };
  const bundles = new Map([["pos", new Map([[version, published]])]]);
  return { ...rolling(now), members, bundles, runs: [seen({ ...base, plan, sites: ProgressMap.of(sites) }, because)] };
}
