import { ask } from "./cluster.ts";
import { type Site, until } from "./stage.ts";
import { check, everySiteRuns, expectGreeting, PATIENCE_MS, type Part, runIs } from "./story.ts";

const LEAKING = "1.5.0";

const ROLLOUT = `kind: Rollout/v1
bundle: pos
version: ${LEAKING}
sites: {}
waves:
  - { name: lab, sites: { ring: lab }, soak: 1s }
  - { name: canary, take: 1, soak: 1h }
site: { deadline: 5m, offlineAfter: 30s, reportEvery: 1s }
`;

/** Lets the simulated kubelet kill both tills of a site for their memory. */
export async function exhaustMemory(site: Site): Promise<void> {
  await ask(site.cluster, "POST", "/lab/crash", { how: "oom", app: "till" }, "application/json");
}

/** This part follows the whole story, and needs the simulated clusters. */
export const leak: Part = {
  title: `${LEAKING} passes its first wave, and then begins to crash: the hub pauses it and says why`,
  play: async (stage, say) => {
    const { fleet, hub, sites } = stage;
    await fleet.release({ version: LEAKING, greeting: "leaking" });
    await fleet.deploy(LEAKING, ROLLOUT);
    const { waves } = await runIs(stage, LEAKING, "rolling");
    const early = new Set(waves.slice(0, 2).flatMap((wave) => wave.sites.map(({ site }) => site)));
    const updated = sites.filter(({ id }) => early.has(id));
    await everySiteRuns(stage, LEAKING, updated);
    say(`wave lab has passed, and ${[...early].join(" and ")} have committed ${LEAKING}`);
    for (const site of updated) await exhaustMemory(site);
    say("now their tills are killed for their memory, and start again");
    const run = await runIs(stage, LEAKING, "paused");
    const [entry] = run.crashes ?? [];
    check(
      entry?.cause?.reason === "OOMKilled" && entry.revertsTo === "1.4.0",
      "the hub names the cause, and the version that the sites would roll back to",
    );
    say(`${run.words} ${entry.words}`);
    for (const site of sites.filter(({ id }) => !early.has(id))) await expectGreeting(site, "good evening", 0);
    await fleet.deploy("1.4.0");
    for (const site of sites) await expectGreeting(site, "good evening");
    await everySiteRuns(stage, "1.4.0", sites);
    await runIs(stage, "1.4.0", "completed");
    await until("the hub lists no crashes", PATIENCE_MS, async () => (await hub.view()).crashes === undefined);
    say(`no other site got ${LEAKING}, and after a revert in the rollout file, all sites run 1.4.0`);
  },
};
