import { Command } from "commander";
import { wantsData } from "../../../shared/output/option.ts";
import { SITE_VERBS, type SiteVerb } from "../../../shared/run-verbs.ts";
import type { CliContext } from "../../context.ts";
import { HubClient } from "../../hub-client.ts";
import { siteIdAtHub } from "../../inspect/site-names.ts";
import { type VerbOptions, withVerbOptions } from "../options.ts";

const VERB_DESCRIPTIONS: Readonly<Record<SiteVerb, string>> = {
  sync: "make a site check its sources now",
  retry: "make a site retry what failed there, or a download that waits for disk space",
  redeploy: "assign a site its current versions again, with its current site record",
  hold: "assign a site nothing new until `release`; an update that has begun goes on",
  release: "end a hold, so that the site gets the newest versions of its rollouts",
};

export function siteVerbCommands(context: CliContext): Command {
  const command = new Command("site");
  const act = async (site: string, verb: SiteVerb | "revert", options: VerbOptions, more: object = {}) => {
    const { reason, who, output } = options;
    const hub = new HubClient(context, options);
    // The other verbs need neither Git nor site records, and start sooner without that code.
    if (verb === "redeploy") await (await import("../../inspect/wait-for-records.ts")).waitForRecords(context, hub);
    const answer = await hub.runSiteVerb(await siteIdAtHub(hub, site), verb, {
      reason,
      ...(who && { who }),
      ...more,
    });
    if (wantsData(output)) context.printData(answer);
    else context.print(answer.words);
  };
  for (const verb of SITE_VERBS) {
    withVerbOptions(command.command(`${verb} <site>`).description(VERB_DESCRIPTIONS[verb])).action(
      (site: string, options: VerbOptions) => act(site, verb, options),
    );
  }
  const revert = command
    .command("revert <site> <bundle>")
    .description("revert one site to its previous version; it stays there until a newer version or `retry`");
  withVerbOptions(revert).action((site: string, bundle: string, options: VerbOptions) =>
    act(site, "revert", options, { bundle }),
  );
  return command;
}
