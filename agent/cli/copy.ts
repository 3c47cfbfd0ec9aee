import type { Command } from "commander";

export function copyCommand(program: Command): Command {
  return program
    .command("copy")
    .description("keep a copy of the site's versions and images on this node; the Pods skerry-copy run it")
    .argument("<folder>", "the data folder of the agent")
    .action(async (folder: string) => {
      const { runCopy } = await import("../features/failover/open-copy.ts");
      await runCopy(folder);
    });
}
