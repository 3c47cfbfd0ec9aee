import { Command, Option } from "commander";
import { DEFAULT_LOG_LINES, describeLog, MAX_LOG_LINES } from "../../../shared/contract/messages/site-logs.ts";
import { AppError } from "../../../shared/errors.ts";
import { wantsData } from "../../../shared/output/option.ts";
import type { CliContext } from "../../context.ts";
import { HubClient } from "../../hub-client.ts";
import { siteIdToRead } from "../../inspect/site-names.ts";
import { type PersonOptions, withPersonOptions } from "../options.ts";

interface LogOptions extends PersonOptions {
  namespace?: string;
  pod?: string;
  container?: string;
  previous?: true;
  failed?: true;
  crashed?: true;
  tail: number;
}

export function siteLogsCommand(context: CliContext): Command {
  const failed = new Option("--failed", "the lines that the site kept of a version that failed");
  const crashed = new Option("--crashed", "the lines that the site kept of the last container that crashed");
  const command = new Command("logs")
    .description("print the last log lines of a workload at a site, if its bundle allows that")
    .argument("<site>", "id or name of the site")
    .argument("[workload]", "such as till or job/migrate; needed where the site has several")
    .option("-p, --previous", "the log of each container before its last restart")
    .addOption(failed.conflicts(["previous", "pod", "container"]))
    .addOption(crashed.conflicts(["previous", "failed", "pod", "container"]))
    .option("-n, --namespace <name>", "only in this namespace")
    .option("--pod <name>", "only this Pod")
    .option("-c, --container <name>", "only this container")
    .option("--tail <lines>", `lines for each container, at most ${MAX_LOG_LINES}`, parseLines, DEFAULT_LOG_LINES);
  return withPersonOptions(command).action(async (name: string, workload: string | undefined, options: LogOptions) => {
    const { namespace, pod, container, tail: lines, who } = options;
    const of = (["failed", "crashed", "previous"] as const).find((flag) => options[flag]) ?? "current";
    const hub = new HubClient(context, options);
    const site = await siteIdToRead(hub, name);
    const answer = await hub.logs(site, {
      workload,
      namespace,
      pod,
      container,
      of,
      lines,
      who,
    });
    if (answer.missing !== null) throw new AppError("not-found", answer.missing, { where: site });
    if (wantsData(options.output)) return context.printData(answer);
    for (const log of answer.logs)
      context.print(
        `==> ${describeLog(log)}`,
        log.notes.map((note) => `(${note})`),
        log.lines,
      );
    if (answer.more > 0) context.printNotes("left out", [`${answer.more} more; name a workload, --pod or --container`]);
  });
}

function parseLines(text: string): number {
  if (/^[1-9]\d*$/.test(text) && Number(text) <= MAX_LOG_LINES) return Number(text);
  throw new AppError("usage", `--tail ${text} is not a number of lines`, { fix: `use 1 to ${MAX_LOG_LINES}` });
}
