import { Command } from "commander";
import type { RepairBody } from "../../../shared/contract/api/repair.ts";
import { wantsData } from "../../../shared/output/option.ts";
import type { CliContext } from "../../context.ts";
import { HubClient } from "../../hub-client.ts";
import { siteIdAtHub } from "../../inspect/site-names.ts";
import { type VerbOptions, withVerbOptions } from "../options.ts";

export function siteSuspendCommand(context: CliContext): Command {
  const command = new Command("suspend")
    .description("let manual changes at a site stay for a time, if its bundles allow that; they get no new version")
    .argument("<site>", "id or name of the site")
    .argument("[bundle]", "default: all that allow it")
    .requiredOption("--timeout, --for <time>", "how long, such as 30m or 2h; then the changes are undone");
  return withVerbOptions(command).action(
    (site: string, bundle: string | undefined, options: VerbOptions & { for: string }) =>
      send(context, site, "suspend", { bundle, for: options.for }, options),
  );
}

export function siteResumeCommand(context: CliContext): Command {
  const command = new Command("resume")
    .description("end a `site suspend` early; manual changes are undone")
    .argument("<site>", "id or name of the site")
    .argument("[bundle]", "default: all");
  return withVerbOptions(command).action((site: string, bundle: string | undefined, options: VerbOptions) =>
    send(context, site, "resume", { bundle }, options),
  );
}

async function send(
  context: CliContext,
  site: string,
  verb: "suspend" | "resume",
  fields: Pick<RepairBody, "bundle"> & { for?: string },
  options: VerbOptions,
): Promise<void> {
  const { reason, who, output } = options;
  const hub = new HubClient(context, options);
  const answer = await hub.repair(await siteIdAtHub(hub, site), verb, { ...fields, reason, who });
  if (wantsData(output)) context.printData(answer);
  else context.print(answer.words);
}
