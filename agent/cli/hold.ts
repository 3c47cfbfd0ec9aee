import type { Command } from "commander";
import { parseDuration } from "../../shared/contract/documents/parse-duration.ts";
import { AppError } from "../../shared/errors.ts";
import type { AgentConfig } from "../config.ts";
import { holdFiles, readHoldRequests, releaseHold, writeHoldRequest } from "../features/hold/hold-files.ts";
import { sendApproval } from "../status/client.ts";
import { configOption } from "./options.ts";

type ReadConfig = (file: string) => AgentConfig;

/**
 * `skerry-agent hold` writes a file in the data folder, so that it also works while no agent runs.
 */
export function holdCommand(program: Command, readConfig: ReadConfig): Command {
  return program
    .command("hold")
    .description("postpone updates at this site")
    .addOption(configOption())
    .option("--timeout, --for <time>", "how long, such as 90m or 2h (default: until released)", parseDuration)
    .option("--reason <text>", "shown in the status and at the hub", "")
    .action((options: { config: string; for?: number; reason: string }) => {
      const request = { by: "command", reason: options.reason, forMs: options.for ?? null } as const;
      const config = readConfig(options.config);
      writeHoldRequest(holdFiles(config), request);
      const more =
        config.owner === undefined ? "A bundle can limit how long a hold lasts." : "Restarts and actions are refused.";
      process.stdout.write(`Updates are on hold. What runs is still watched and repaired. ${more}\n`);
    });
}

export function releaseCommand(program: Command, readConfig: ReadConfig): Command {
  return program
    .command("release")
    .description("end a hold, so that updates can start")
    .addOption(configOption())
    .action((options: { config: string }) => {
      const files = holdFiles(readConfig(options.config));
      const wasHeld = readHoldRequests(files).length > 0;
      releaseHold(files);
      process.stdout.write(wasHeld ? "The hold is released.\n" : "There was no hold by a command, page or file.\n");
    });
}

/** The site page has no login, so only a command can approve. */
export function approveCommand(program: Command, readConfig: ReadConfig): Command {
  return program
    .command("approve <bundle@version>")
    .description("as the owner of this site, let the version that waits start")
    .addOption(configOption())
    .requiredOption("--who <name>", "your name, which the status and the hub show")
    .action(async (reference: string, { config, who }: { config: string; who: string }) => {
      const [bundle = "", version] = reference.split("@");
      if (version === undefined || who.trim() === "")
        throw new AppError("usage", "an approval needs a version and a name", {
          fix: "use `approve pos@1.4.2 --who NAME`",
        });
      const answer = await sendApproval(readConfig(config).dataDir, { bundle, version, who });
      if (answer === null)
        throw new AppError("unreachable", "the agent has not stored the approval", {
          fix: "see `skerry-agent status`",
        });
      if ("refused" in answer) throw new AppError("not-found", answer.refused, { fix: "see `skerry-agent status`" });
      process.stdout.write(`${bundle} ${version} is approved. The status says when it starts.\n`);
    });
}
