import type { Operator } from "./operator.ts";
import { lastRun, until } from "./stage.ts";
import { check, everySiteRuns, expectGreeting, PATIENCE_MS, type Part, runIs } from "./story.ts";

const VERSION = "1.5.1";

const ROLLOUT = `kind: Rollout/v1
bundle: pos
version: ${VERSION}
sites: {}
waves: auto
`;

/** The other parts have their own waves, with soaks of seconds. */
export function plannedWaves(operator: Operator): Part {
  return {
    title: `with the default settings, the hub plans the waves of ${VERSION}`,
    play: async (stage, say) => {
      const { fleet, hub, sites } = stage;
      const type = async (command: string): Promise<string> => {
        say(`$ ${command}`);
        return await operator.must(command);
      };
      await fleet.release({ version: VERSION, greeting: "good day" });
      await fleet.deploy(VERSION, ROLLOUT);
      const { waves } = await runIs(stage, VERSION, "rolling");
      for (const { name } of waves.slice(0, -1)) {
        const run = await until(`wave ${name} soaks`, PATIENCE_MS, async () => {
          const last = lastRun(await hub.view());
          return last?.wave === name && last.step === "soaking" && last;
        });
        check(run.waves.at(-1)?.state === "waiting", "the last wave waits for the soak");
        // The status exits with 3 while the run is under way.
        const status = await type("skerry rollout status pos || true");
        check(/run ends .* at the earliest/.test(status), "the status says when the run can end");
        for (const line of status.trim().split("\n")) say(line);
        await type(`skerry rollout promote pos --wave ${name} --reason "only a demo"`);
      }
      await everySiteRuns(stage, VERSION, sites);
      await runIs(stage, VERSION, "completed");
      for (const site of sites) await expectGreeting(site, "good day");
      say(`all ${sites.length} sites run ${VERSION}; without the command, the run would have gone on after the soak`);
    },
  };
}
