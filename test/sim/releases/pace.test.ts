import { readFileSync } from "node:fs";
import { load } from "js-yaml";
import { expect, test } from "vitest";
import { firstRolloutYaml } from "../../../cli/release/first-files.ts";
import { ModelFleet } from "./model-fleet.ts";

const GUIDE = readFileSync(new URL("../../../docs/operate/safe-release.md", import.meta.url), "utf8");
const FILES = {
  recommended: (/```yaml\n(.*?)```/s.exec(GUIDE)?.[1] ?? "").replaceAll(/soak: \w+/g, "soak: 1m"),
  generated: firstRolloutYaml("pos", "1.0.0", { sites: 200 }),
};

test.each(Object.entries(FILES))(
  "with the %s file, a fault of half the last wave hits at most a tenth of the fleet",
  (_, text) => {
    const labels = Array.from({ length: 200 }, (_site, index) => ({
      ring: index < 3 ? "lab" : "shop",
      region: "north",
    }));
    const fleet = new ModelFleet(labels, { holdForMs: 60_000, deadlineMs: 600_000 });
    const playUntil = (phase: string): void => {
      for (let minutes = 0; minutes < 120 && fleet.hub.run("pos").phase.kind !== phase; minutes += 1)
        fleet.tick(60_000);
      expect(fleet.hub.run("pos").phase.kind).toBe(phase);
    };
    fleet.release("pos", { pos: {} });
    playUntil("completed");
    // These sites make no dry runs.
    const { prepare: _prepare, ...file } = load(text) as Record<string, unknown>;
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
