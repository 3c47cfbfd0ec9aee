import { Command, Option } from "commander";
import { AppError } from "../../../shared/errors.ts";
import { wantsData } from "../../../shared/output/option.ts";
import { withLocalTimes } from "../../../shared/texts/time-text.ts";
import type { CliContext } from "../../context.ts";
import { HubClient } from "../../hub-client.ts";
import { siteIdAtHub } from "../../inspect/site-names.ts";
import { freezeTime } from "../fleet/freeze-time.ts";
import { type VerbOptions, withVerbOptions } from "../options.ts";

interface KnownOptions extends VerbOptions {
  selector?: string;
  cause?: string;
  bundle?: string;
  offlineFor?: string;
  until?: string;
  remove?: true;
}

export function siteMarkKnownCommand(context: CliContext): Command {
  const command = new Command("mark-known")
    .description("mark the present trouble of sites as known, so that it leaves the headline and sends no new alert")
    .argument("[site...]", "ids or names of the sites (default: all that match the options)")
    .option("-l, --selector <labels>", "only sites with these labels, as for kubectl")
    .option("--cause <cause>", "only this finding, such as offline or unhealthy")
    .option("--bundle <name>", "only the trouble of this bundle")
    .option("--offline-for <duration>", "only sites that have been offline for more than this: 7d")
    .option("--until <time>", "end of the marks: 30d from now, 2026-12-24 (midnight UTC) or 2026-12-24T18:00+01:00")
    .addOption(new Option("--remove", "end the marks now").conflicts("until"));
  return withVerbOptions(command).action(async (names: string[], options: KnownOptions) => {
    const { selector, cause, bundle, offlineFor, reason, who } = options;
    if (options.until === undefined && !options.remove)
      throw new AppError("usage", "a mark needs an end", { fix: "add --until, as in --until 30d" });
    const until = options.until === undefined ? null : freezeTime("--until", options.until, context.now);
    const hub = new HubClient(context, options);
    const sites: string[] = [];
    for (const name of names) sites.push(await siteIdAtHub(hub, name));
    const answer = await hub.markKnown({
      ...(sites.length > 0 && { sites }),
      selector,
      cause,
      bundle,
      offlineFor,
      until,
      reason,
      who,
    });
    if (wantsData(options.output)) context.printData(answer);
    else context.print(withLocalTimes(answer.words, context.now));
  });
}
