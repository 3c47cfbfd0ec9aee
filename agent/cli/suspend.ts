import { type Command, InvalidArgumentError } from "commander";
import { parseDuration } from "../../shared/contract/documents/parse-duration.ts";
import { dnsLabel } from "../../shared/contract/documents/schema-types.ts";
import { writeLocalRequest } from "../features/operations/operation-files.ts";
import { configOption } from "./options.ts";

type DataDirOf = (config: string) => string;

export function suspendCommand(program: Command, dataDirOf: DataDirOf): Command {
  return program
    .command("suspend")
    .description("let manual changes stay for a time, and start no update")
    .argument("[bundle]", "default: all bundles", parseBundle)
    .addOption(configOption())
    .requiredOption("--timeout, --for <time>", "how long, such as 90m or 2h", parseDuration)
    .option("--reason <text>", "shown in the status and at the hub", "")
    .action((bundle: string | undefined, options: { config: string; for: number; reason: string }) => {
      const request = { bundle: bundle ?? null, forMs: options.for, note: options.reason };
      writeLocalRequest(dataDirOf(options.config), request, Date.now());
      process.stdout.write(
        `Manual changes of ${bundle ?? "all bundles"} stay until the time is over, and are then undone. An update that has begun goes on.\n`,
      );
    });
}

export function resumeCommand(program: Command, dataDirOf: DataDirOf): Command {
  return program
    .command("resume")
    .description("end a suspension, also one by the hub; manual changes are undone")
    .argument("[bundle]", "only the suspensions that name this bundle", parseBundle)
    .addOption(configOption())
    .action((bundle: string | undefined, options: { config: string }) => {
      writeLocalRequest(dataDirOf(options.config), { bundle: bundle ?? null, forMs: 0, note: "" }, Date.now());
      process.stdout.write(`Suspensions${bundle === undefined ? "" : ` that name ${bundle}`} end now.\n`);
    });
}

function parseBundle(text: string): string {
  if (dnsLabel.safeParse(text).success) return text;
  throw new InvalidArgumentError("Use the name of a bundle, as `skerry-agent status` shows it.");
}
