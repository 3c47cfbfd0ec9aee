/** In this story, the retailer releases a good version, and then a bad one. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { RunView } from "../../../shared/contract/api/fleet.ts";
import { releaseOf, rollOut } from "./retailer.ts";
import { storeAt } from "./shops.ts";
import type { SimulatedFleet } from "./simulated-fleet.ts";
import { check, type Part } from "./story.ts";
import type { Visitor } from "./visitor.ts";

const BUNDLE = "point-of-sale";
const RELEASE = releaseOf(BUNDLE, 21, {
  waves: [{ name: "canary", sites: { ring: "canary" }, soak: "2h", success: "95%" }, { name: "rest" }],
  failure: { over: "2%", minSample: 5 },
});

const QUIET = "digital-signage-player";
const MANIFEST = `bundles/${QUIET}/manifests/app.yaml`;
const FAILED_LOG = ["site", "logs", storeAt(3).id, "--failed"];

export const TROUBLE_GUIDE = `
Try this, and watch the page:
  skerry rollout status ${BUNDLE}-south
  skerry revert ${BUNDLE} --reason "the till fails"
  skerry site ls --state offline
  skerry site show "Essen 1"
  skerry ${FAILED_LOG.join(" ")}

You are in a clone of the fleet repository, with the keys of an operator. Change LOG_LEVEL in
${MANIFEST}, and then try:
  skerry plan
  skerry rollout plan ${QUIET}-production
  skerry release ${QUIET}
`;

const GOOD = releaseOf("fridge-temperature-monitor", 21, {
  waves: [
    { name: "canary", sites: { ring: "canary" }, success: "90%" },
    { name: "rest", success: "95%" },
  ],
});

export const quietDay: Part<SimulatedFleet> = {
  title: `${GOOD.bundle} ${GOOD.version} reaches the fleet without a person, although stores are offline or broken`,
  play: async (fleet, say) => {
    const hasEnded = ({ phase }: RunView): boolean => phase === "completed" || phase === "paused";
    const runs = await rollOut(fleet, "Update the base image", [GOOD], hasEnded);
    for (const { rollout, phase, words } of runs) check(phase === "completed", `${rollout} completes: ${words}`);
    say(runs.at(-1)?.words ?? "");
  },
};

export const badVersion: Part<SimulatedFleet> = {
  title: `${BUNDLE} ${RELEASE.version} passes the lab and fails at some stores: they roll back, and the run pauses`,
  play: async (fleet, say) => {
    for (const [index, site] of fleet.sites.entries()) if (index % 70 === 3) site.sick.add(RELEASE.version);
    const hasArrived = ({ rollout, phase, step, waves }: RunView): boolean =>
      rollout.endsWith("staging")
        ? step === "soaking"
        : phase === "paused" && waves.every(({ counts }) => !counts.applying && !counts.verifying);
    const runs = await rollOut(fleet, "Print the new VAT rates on receipts", [RELEASE], hasArrived);
    say(runs.find(({ rollout }) => rollout.endsWith("south"))?.words ?? "");
    const rest = new Set(runs.flatMap(({ waves }) => waves[1]?.sites.map(({ site }) => site) ?? []));
    const isSpared = fleet.sites.every((site) => !rest.has(site.id) || site.version(BUNDLE) !== RELEASE.version);
    check(rest.size > 0 && isSpared, `no site of the last waves has got ${RELEASE.version}`);
  },
};

/** Follows the guide as a visitor would, as far as that changes nothing in the fleet. */
export function followGuide(visitor: Visitor): Part<SimulatedFleet> {
  return {
    title: "a visitor reads the log of the failure, and plans a change in a clone",
    play: async (fleet) => {
      const clone = await fleet.clone();
      const file = join(clone, MANIFEST);
      writeFileSync(file, readFileSync(file, "utf8").replace("LOG_LEVEL: info", "LOG_LEVEL: debug"));
      for (const [args, expected] of [
        [FAILED_LOG, "unknown VAT rate"],
        [["plan"], "Plan: 1 change."],
        [["rollout", "plan", `${QUIET}-production`], `sites: ${fleet.sites.length - 1},`],
      ] as const) {
        const output = await visitor.show(args, clone);
        check(output.includes(expected), `"${expected}" in${output}`);
      }
    },
  };
}
