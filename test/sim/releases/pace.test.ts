import { expect, test } from "vitest";
import { ModelFleet } from "./model-fleet.ts";
import { FILES } from "./rollout-files.ts";

test.each(Object.entries(FILES))(
  "with the %s file, a fault of half the last wave hits at most a tenth of the fleet",
  (_, file) => {
    const labels = Array.from({ length: 200 }, (_site, index) => ({
      ring: index < 3 ? "lab" : "shop",
      region: "north",
    }));
    const fleet = new ModelFleet(labels, { holdForMs: 60_000, deadlineMs: 600_000 });
    const playUntil = (phase: string): void => {
      for (let turns = 0; turns < 200 && fleet.hub.run("pos").phase.kind !== phase; turns += 1) {
        const now = fleet.hub.run("pos").phase;
        fleet.tick(now.kind === "rolling" && now.step === "soaking" ? 6 * 3_600_000 : 60_000);
      }
      expect(fleet.hub.run("pos").phase.kind).toBe(phase);
    };
    fleet.release("pos", { pos: {} });
    playUntil("completed");
    const bad = fleet.release("pos", { pos: file });
    const frail = new Set(
      fleet.hub
        .run("pos")
        .plan.waves.at(-1)
        ?.sites.filter((_site, index) => index % 2 === 0),
    );
    const hit = new Set<string>();
    for (const [id, site] of fleet.sites)
      site.works = (_bundle, version) => {
        if (version !== bad || !frail.has(id)) return true;
        hit.add(id);
        return false;
      };
    playUntil("paused");
    expect(hit.size).toBeLessThanOrEqual(20);
  },
);
