import type { Command } from "commander";
import { type HoldFiles, readHoldRequests, releaseHold, writeHoldRequest } from "../hold/hold-files.ts";
import { configOption, parseDuration } from "./options.ts";

type HoldFilesOf = (config: string) => HoldFiles;

/**
 * `skerry-agent hold` writes a file in the data folder, so that it also works while no agent runs.
 */
export function holdCommand(program: Command, holdFilesOf: HoldFilesOf): Command {
  return program
    .command("hold")
    .description("postpone updates at this site")
    .addOption(configOption())
    .option("--timeout, --for <time>", "how long, such as 90m or 2h (default: until released)", parseDuration)
    .option("--reason <text>", "shown in the status and at the hub", "")
    .action((options: { config: string; for?: number; reason: string }) => {
      const request = { by: "command", reason: options.reason, forMs: options.for ?? null } as const;
      writeHoldRequest(holdFilesOf(options.config), request);
      process.stdout.write(
        "Updates are on hold. What runs is still watched and repaired. A bundle can limit how long a hold lasts.\n",
      );
    });
}

export function releaseCommand(program: Command, holdFilesOf: HoldFilesOf): Command {
  return program
    .command("release")
    .description("end a hold, so that updates can start")
    .addOption(configOption())
    .action((options: { config: string }) => {
      const files = holdFilesOf(options.config);
      const wasHeld = readHoldRequests(files).length > 0;
      releaseHold(files);
      process.stdout.write(wasHeld ? "The hold is released.\n" : "There was no hold by a command, page or file.\n");
    });
}
