import { hasPause, isFinal } from "../../../hub/rollout/model/run.ts";
import type { RunState } from "../../../hub/rollout/step.ts";
import type { RunStatus } from "../../../shared/api/run-status.ts";
import { BUNDLES, releaseOf } from "../../lab/demo/retailer.ts";
import { Random } from "../random.ts";
import { DAY, HOUR, MINUTE, Shop, TICK } from "./everyday-trouble.ts";
import { ModelFleet } from "./model-fleet.ts";

const RELEASE_HOURS = new Set([8, 10, 12, 14, 16, 18, 20, 21]);
const LAB_SITES = 5;
const WAVES = [
  { name: "canary", take: "5%", soak: "1h", success: "80%" },
  { name: "early", upTo: "25%", soak: "1h", success: "80%" },
  { name: "rest", success: "80%" },
];

/**
 * Releases only good versions to the retailer's fleet, and counts those that the rules against bad
 * changes hold up. About once a day, a backend fails for all shops or for one region. A tenth of the
 * shops switch off at night. A last version is harmful, to show that the rules are in force.
 */
export function playGoodReleases(releases: number, sites: number, seed: number): { lines: string[]; isMet: boolean } {
  const random = new Random(seed);
  const labels = Array.from({ length: sites }, (_, index) => ({
    ring: index < LAB_SITES ? "lab" : "store",
    region: index % 2 === 0 ? "north" : "south",
  }));
  const fleet = new ModelFleet(labels, { holdForMs: TICK, deadlineMs: 2 * TICK });
  const { hub } = fleet;
  for (const bundle of BUNDLES) fleet.release(bundle, releaseOf(bundle, 0).rollouts);
  for (let passed = 0; passed < 2 * HOUR; passed += TICK) fleet.tick(TICK);
  const shops = [...fleet.sites.values()].map(
    (site, index) => new Shop(site, random, index >= LAB_SITES && random.chance(0.1)),
  );
  const release = (bundle: string): string => {
    const { rollouts } = releaseOf(bundle, 0, { waves: WAVES });
    const staging = `${bundle}-staging`;
    const lab = {
      waves: [{ name: "lab", soak: "1h", success: "80%" }],
      failure: { over: "20%" },
      site: { reportEvery: "10m" },
    };
    return fleet.release(bundle, { ...rollouts, [staging]: { ...rollouts[staging], ...lab } });
  };
  const seen = new Map<string, Set<string>>();
  const tick = (): void => {
    for (const shop of shops) shop.tick(hub.now + TICK);
    for (const state of fleet.tick(TICK)) {
      const [{ run }, event] = [state, eventOf(state)];
      seen.set(event, (seen.get(event) ?? new Set<string>()).add(run.target.digest));
      // A person looks at a paused run after two hours, and lets it go on.
      if (run.phase.kind === "paused" && hasPause(run, "gate") && hub.now - run.phase.since >= 2 * HOUR)
        fleet.promote(run);
    }
  };

  let [released, outages] = [0, 0];
  for (let rest = DAY; rest > 0; rest -= released < releases ? 0 : TICK) {
    const hour = (hub.now % DAY) / HOUR;
    if (released < releases && RELEASE_HOURS.has(hour)) release(BUNDLES[(released += 1) % BUNDLES.length] as string);
    if (released < releases && hour >= 8 && random.chance(TICK / (16 * HOUR))) {
      const [bundle, forMs, step] = [random.pick(BUNDLES), random.between(20 * MINUTE, 3 * HOUR), random.pick([1, 2])];
      for (const [index, shop] of shops.entries()) if (index % step === 0) shop.suffer([bundle], forMs);
      outages += 1;
    }
    tick();
  }
  const count = (event: string): number => seen.get(event)?.size ?? 0;
  const unfinished = [...hub.runs.values()].filter((run) => !isFinal(run) && run.stage.kind !== "completed").length;
  const paused = count(HARM_PAUSE);
  const lines = [
    `${releases} good releases of ${BUNDLES.length} bundles at ${sites} sites, with ${outages} outages of a backend:`,
    ...EVENTS.map(([event]) => `  ${count(event)} ${event}`),
    `  ${unfinished} runs had not completed a day after the last release`,
  ];

  const [culprit = "", victim] = BUNDLES;
  const harmful = release(culprit);
  for (const { site } of shops)
    site.works = (bundle) => bundle !== victim || site.bundles.get(culprit)?.assignment.version !== harmful;
  for (let passed = 0; passed < HOUR; passed += TICK) tick();
  const isCaught = count(HARM_PAUSE) > paused;
  lines.push(`The harmful release was ${isCaught ? "" : "NOT "}paused.`);
  return { lines, isMet: 100 * paused <= releases && unfinished === 0 && isCaught };
}

const HARM_PAUSE = "were paused for harm to another bundle (the goal is at most 1 of 100)";
const EVENTS: readonly [event: string, applies: (status: RunStatus) => boolean][] = [
  [HARM_PAUSE, (status) => status.kind === "paused" && "harm" in status.why],
  ["waited for some time because of such harm", (status) => "harm" in status],
  ["waited for a wave that had fallen silent", (status) => "silent" in status],
  [
    "were paused by their own failure rule or gate",
    (status) => status.kind === "paused" && status.why.kind !== "person",
  ],
  ["of the paused ones were also paused in another rollout", (status) => status.kind === "paused"],
];

function eventOf({ status }: RunState): string {
  return EVENTS.find(([, applies]) => applies(status))?.[0] ?? "";
}
