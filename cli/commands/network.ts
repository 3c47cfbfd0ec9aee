import { Command } from "commander";
import type { SiteView } from "../../shared/contract/api/fleet.ts";
import {
  AS_INSTALLED,
  describeSettings,
  NETWORK_BUNDLE,
  NETWORK_VARIABLES,
  type NetworkSettings,
  SETTING_NAMES,
} from "../../shared/contract/documents/network-settings.ts";
import { AppError } from "../../shared/errors.ts";
import { type NetworkOptions, readNetworkOptions, withNetworkOptions } from "../../shared/http/network-options.ts";
import { listFirst } from "../../shared/list-first.ts";
import { type OutputOption, wantsData } from "../../shared/output/option.ts";
import { settingsText } from "../../shared/texts/network-text.ts";
import { type CommitOptions, openSigningContext } from "../checkout/signing-context.ts";
import type { CliContext } from "../context.ts";
import { NAMED_SITES } from "../features/secrets/values-file.ts";
import { HubClient, type HubOptions } from "../hub-client.ts";
import { querySites } from "../inspect/site-query.ts";
import { siteIdsInRepository } from "../records/named-sites.ts";
import { withHubOptions } from "./options.ts";
import { withCommitOptions } from "./release.ts";
import { setVariables } from "./secret/set.ts";

interface ChangeOptions extends CommitOptions, NetworkOptions {
  selector?: string;
  all?: true;
}

interface StatusOptions extends HubOptions, OutputOption {
  selector?: string;
}

export function networkCommand(context: CliContext): Command {
  const command = new Command("network");
  const set = withSelection(command.command("set")).description(
    "change how sites reach the hub; a site rolls back to its old settings if the hub does not answer",
  );
  withCommitOptions(withNetworkOptions(set)).action(async (sites: string[], options: ChangeOptions) => {
    requireOneSelection(sites, options);
    const settings = await readNetworkOptions(options, context);
    if (Object.keys(settings).length === 0)
      throw new AppError("usage", "there is nothing to set", { fix: "add --proxy, --noproxy, --ca or --keepalive" });
    context.print(`new settings: ${describeSettings(settings)}`);
    await signSettings(context, settings, sites, options);
  });
  const reset = withSelection(command.command("reset")).description(
    "restore the network settings that sites were installed with",
  );
  withCommitOptions(reset).action(async (sites: string[], options: ChangeOptions) => {
    requireOneSelection(sites, options);
    await signSettings(context, Object.fromEntries(SETTING_NAMES.map((name) => [name, AS_INSTALLED])), sites, options);
  });
  const status = command
    .command("status")
    .description("show which sites use their signed network settings, and why the others do not")
    .option("-l, --selector <labels>", "only sites with these labels, as for kubectl");
  withHubOptions(status).action((options: StatusOptions) => printStatus(context, options));
  return command;
}

function withSelection(command: Command): Command {
  return command
    .argument("[site...]", "ids or names of the sites")
    .option("-l, --selector <labels>", "sites with these labels, also later ones")
    .option("--all", "all sites, also later ones");
}

function requireOneSelection(sites: readonly string[], { selector, all }: ChangeOptions): void {
  if ([sites[0], selector, all].filter(Boolean).length === 1) return;
  throw new AppError("usage", "name either sites, or --selector, or --all", {
    fix: "begin with one site, as in `skerry network set s-0017 --keepalive 20s`",
  });
}

async function signSettings(
  context: CliContext,
  settings: NetworkSettings,
  sites: string[],
  options: ChangeOptions,
): Promise<void> {
  const variables = SETTING_NAMES.flatMap((name) => {
    const value = settings[name];
    return value === undefined ? [] : [{ bundle: NETWORK_BUNDLE, name: NETWORK_VARIABLES[name], value }];
  });
  const selection =
    sites.length > 0 ? { site: await siteIdsInRepository(context, sites) } : { selector: options.selector ?? "" };
  const signing = await openSigningContext(context, options);
  await setVariables(signing, variables, selection);
  if (!signing.dryRun) context.print("`skerry network status` shows which sites use the settings");
}

async function printStatus(context: CliContext, options: StatusOptions): Promise<void> {
  const all = await querySites(new HubClient(context, options), { selector: options.selector });
  if (wantsData(options.output)) return context.printData(all.flatMap(statusOf));
  const sites = all.filter((site) => statusText(site) !== "");
  if (sites.length === 0) return context.print("the hub knows of no site with signed network settings");
  const rows = [...Map.groupBy(sites, statusText)].map(([text, group]) => [
    listFirst(
      group.map(({ id }) => id),
      NAMED_SITES,
    ),
    text,
  ]);
  context.printTable([["SITES", "SETTINGS"], ...rows]);
}

/** Scripts get only the sites that have signed settings, because each entry has a `state`. */
function statusOf(site: SiteView): object[] {
  if (site.networkSettings === undefined) return [];
  const isBypassed = bypassedProxy(site) !== null;
  return [{ site: site.id, ...site.networkSettings, ...(isBypassed && { failedProxy: site.network?.failedProxy }) }];
}

function statusText(site: SiteView): string {
  const settings = site.networkSettings === undefined ? [] : [settingsText(site.networkSettings)];
  return [bypassedProxy(site) ?? [], settings].flat().join("; signed settings ");
}

/** What an offline site reported about its last connection is no longer true. */
function bypassedProxy({ network, connection }: SiteView): string | null {
  if (network?.failedProxy === undefined || connection !== "online") return null;
  return `connected without its proxy: ${network.proxyProblem ?? `${network.failedProxy} failed`}`;
}
