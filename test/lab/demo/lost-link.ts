import { lastRun, type Site, until } from "./stage.ts";
import { check, everySiteRuns, expectGreeting, PATIENCE_MS, type Part, ROLLOUT, runIs } from "./story.ts";

const VERSION = "1.6.0";

export const lostLink: Part = {
  title: `a shop loses its link while it tests ${VERSION}: the run waits, and goes on without a person`,
  play: async (stage, say) => {
    const { fleet, hub, sites } = stage;
    const [lab] = sites as [Site];
    await fleet.release({ version: VERSION, greeting: "good morning" });
    // The soak must outlast the cut on a busy machine too.
    await fleet.deploy(VERSION, ROLLOUT.replace("soak: 2s", "soak: 12s"));
    await everySiteRuns(stage, VERSION, [lab]);
    lab.cut();
    const waiting = await until(`the run waits for ${lab.id}`, PATIENCE_MS, async () => {
      const run = lastRun(await hub.view());
      return run?.waves[0]?.sites.some(({ site, outcome }) => site === lab.id && outcome === "offline") && run;
    });
    check(waiting.phase === "rolling", "a lost link does not pause the run");
    say(waiting.words);
    lab.mend();
    await runIs(stage, VERSION, "completed");
    for (const site of sites) await expectGreeting(site, "good morning");
    say(`${lab.id} is back, and all ${sites.length} sites run ${VERSION} without any command`);
  },
};
