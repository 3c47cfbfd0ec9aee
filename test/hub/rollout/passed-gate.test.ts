import { describe, expect, it } from "vitest";
import { played, type Scenario } from "./scenario.ts";

const FIVE = ["a", "b", "c", "d", "e"];
const healthy = (...sites: string[]) => sites.map((site) => `report ${site} committed v2 healthy=600`).join("; ");
const broken = (...sites: string[]) => sites.map((site) => `report ${site} committed v2 sick=till`).join("; ");

/**
 * The five sites of the wave `lab` have passed, `m` is in the open wave, and `z` in the last one.
 */
function afterLab(lab = "", ...settings: string[]): Scenario {
  return played(
    `fleet; ${FIVE.map((site) => `  ${site} ring=lab runs=v1`).join("; ")};   m ring=early runs=v1;   z runs=v1`,
    "rollout v2",
    `  waves: [{ name: lab, sites: { ring: lab }${lab} }, { name: early, sites: { ring: early } }]`,
    "  site: { deadline: 30m, offlineAfter: 5m, reportEvery: 1h }",
    ...settings.map((line) => `  ${line}`),
    `step; ${healthy(...FIVE)}; step`,
  );
}

/** Plays the commands and one more step, and returns the status after that step. */
function status(scenario: Scenario, commands: string, time = "+1s"): string {
  scenario.run(commands.replaceAll("; ", "\n"));
  return scenario.run(`step ${time}`).split("\n")[0] ?? "";
}

const hasVersion = (scenario: Scenario, site: string) => scenario.hub.itemOf(site)?.version === "1.2.0";

describe("an earlier wave with broken sites", () => {
  it("keeps the next wave closed, says why, and lets it open when the sites work again", () => {
    const scenario = afterLab();
    const waiting = status(scenario, `${broken("a")}; ${healthy("m")}`);
    expect(waiting).toContain('rolling early gating | In the earlier wave "lab", 1 of 5 sites has become unhealthy');
    expect(hasVersion(scenario, "z")).toBe(false);
    expect(status(scenario, healthy("a"))).toContain("rolling rest");
    expect(hasVersion(scenario, "z")).toBe(true);
  });

  it("keeps the run from completing", () => {
    const scenario = afterLab();
    status(scenario, healthy("m"));
    expect(status(scenario, `${broken("m")}; ${healthy("z")}`)).toContain('the earlier wave "early"');
    expect(status(scenario, healthy("m"))).toContain("completed");
  });

  it("may lose as many sites as its `success` allows, and no more", () => {
    expect(status(afterLab(", success: 80%"), `${broken("a")}; ${healthy("m")}`)).toContain("rolling rest");
    expect(status(afterLab(", success: 80%"), `${broken("a", "b")}; ${healthy("m")}`)).toContain("earlier wave");
  });

  it.each([
    ["pause", "rolling early"],
    ["revertAll", "reverting"],
  ])("with `then: %s`, one such site leaves the run %s after two hours", (then, expected) => {
    const scenario = afterLab("", `failure: { over: 0%, then: ${then} }`);
    status(scenario, `${broken("a")}; ${healthy("m")}`);
    expect(status(scenario, "", "+29m")).toContain("rolling early");
    expect(status(scenario, "", "+2h")).toContain(expected);
    expect(hasVersion(scenario, "z")).toBe(false);
  });

  it.each([
    ["pause", /paused .* 5 of 5 sites in wave "lab" became unhealthy/],
    ["revertAll", /reverting/],
  ])("with `then: %s`, stops the run at the deadline if it is the whole first wave", (then, expected) => {
    const scenario = afterLab("", `failure: { then: ${then} }`);
    status(scenario, broken(...FIVE));
    expect(status(scenario, "", "+29m")).toContain("rolling early");
    expect(status(scenario, "", "+1m")).toMatch(expected);
  });

  it("stays closed while a retry of its sites is under way", () => {
    const scenario = afterLab();
    status(scenario, `${broken("a")}; ${healthy("m")}`);
    expect(status(scenario, "", "+30m")).toContain("earlier wave");
    expect(status(scenario, "retry ada once more")).toContain("earlier wave");
    expect(status(scenario, broken("a"))).toContain("earlier wave");
    expect(hasVersion(scenario, "z")).toBe(false);
  });

  it("keeps them when an edit of the file plans the waves anew", () => {
    const file = "  waves: [{ name: lab, take: 1 }]";
    const scenario = played(`fleet; ${FIVE.map((site) => `  ${site} runs=v1`).join("; ")}`);
    const labOf = (seed: string) => /^wave lab: (.*)/.exec(scenario.run(`rollout v2 seed=${seed}\n${file}`))?.[1] ?? "";
    const canary = labOf("a");
    status(scenario, `step; ${healthy(canary)}; step; ${broken(canary)}`);
    expect(labOf("b")).toBe(canary);
    scenario.run(`step\n${broken(canary)}`);
    expect(scenario.run("step +1s")).toContain("pos-2 rolling lab");
  });

  it("counts a site that had given the version up against `success`, too", () => {
    const scenario = played(
      `fleet; ${FIVE.map((site) => `  ${site} ring=lab runs=v1`).join("; ")};   z runs=v1`,
      "rollout v2;   waves: [{ name: lab, sites: { ring: lab }, success: 80% }];   failure: { over: 50% }",
      `step; report e reverted v1 failed=unhealthy; ${healthy("a", "b", "c", "d")}; step`,
    );
    expect(status(scenario, `${broken("a")}; ${healthy("z")}`)).toContain("1 of 5 sites has become unhealthy");
  });

  it("keeps the next wave closed even if somebody holds them", () => {
    const scenario = afterLab();
    status(scenario, `${broken("a")}; ${healthy("m")}`);
    expect(status(scenario, "report a committed v2 sick=till held")).toContain("earlier wave");
  });

  it("keeps the next wave closed even if they go offline", () => {
    const scenario = afterLab();
    status(scenario, `${broken("a")}; ${healthy("m")}`);
    expect(status(scenario, "disconnect a", "+1h")).toContain("earlier wave");
  });

  it("lets the run go on when a person skips them", () => {
    const scenario = afterLab();
    status(scenario, `${broken("a")}; ${healthy("m")}`);
    expect(status(scenario, "skip ada site=a its disk is dying")).toContain("rolling rest");
  });

  it.each(["+1s", "+30m"])(
    "lets the run go on when a person promotes it %s later, until another site breaks",
    (time) => {
      const scenario = afterLab();
      status(scenario, `${broken("a")}; ${healthy("m")}`);
      status(scenario, "", time);
      expect(status(scenario, "promote ada wave=early its disk is dying")).toContain("rolling rest opening");
      expect(hasVersion(scenario, "z")).toBe(true);
      expect(status(scenario, `${broken("b")}; ${healthy("z")}`)).toContain("1 of 4 sites has become unhealthy");
      expect(status(scenario, healthy("b"), "+40m")).toContain("completed");
    },
  );
});

describe("nothing is held up by", () => {
  it("a site that is late, and still updates", () => {
    const scenario = played(
      "fleet;   a ring=lab runs=v1;   b ring=lab runs=v1;   z runs=v1",
      "rollout v2;   waves: [{ name: lab, sites: { ring: lab } }]",
      `step; step +5m; ${healthy("a")}; step`,
    );
    expect(status(scenario, `report b verifying v2 sick=till; ${healthy("z")}`)).toContain("completed");
  });

  it("a wave that a person has promoted", () => {
    const scenario = afterLab(", soak: 1h");
    status(scenario, "promote ada wave=lab seen enough");
    expect(status(scenario, `${broken("a")}; ${healthy("m")}`)).toContain("rolling rest");
  });

  it.each([
    ["a return", "rollout v1;   WAVES", "v1"],
    ["an emergency run", "rollout v3;   WAVES;   lane: emergency; step; approve bob fix; approve eve fix", "v3"],
  ])("a broken site in %s", (_, start, version) => {
    const scenario = played(
      "fleet;   a ring=lab runs=v1;   z runs=v1",
      `rollout v2; step; ${healthy("a", "z")}; step`,
      start.replace("WAVES", "waves: [{ name: lab, sites: { ring: lab } }]"),
      `step; report a committed ${version} healthy=9; step`,
    );
    const commands = `report a committed ${version} sick=till; report z committed ${version} healthy=9`;
    scenario.run(commands.replaceAll("; ", "\n"));
    expect(scenario.run("step +1s")).toContain("pos-2 completed");
  });
});
