import type { Command } from "commander";
import { stdoutLog } from "../../shared/process/stdout-log.ts";
import { systemClock } from "../../shared/process/system-clock.ts";

export function copyCommand(program: Command): Command {
  return program
    .command("copy")
    .description("keep a copy of the site's versions and images on this node; the Pods skerry-copy run it")
    .argument("<folder>", "the data folder of the agent")
    .action(async (folder: string) => {
      const { runCopy } = await import("../failover/open-copy.ts");
      // The copy can safely end at any point. Process 1 of a container has no default handler for
      // this signal.
      process.once("SIGTERM", () => process.exit(0));
      const log = stdoutLog("skerry-copy", "info");
      await runCopy(folder, process.env["SKERRY_NODE"] ?? "", { clock: systemClock, log });
    });
}
