import { setTimeout as sleep } from "node:timers/promises";
import { Command, Option } from "commander";
import { siteObjectList } from "../../../shared/contract/api/site.ts";
import type { RestartedWorkload } from "../../../shared/contract/messages/site-operation.ts";
import { AppError, formatError } from "../../../shared/errors.ts";
import { wantsData } from "../../../shared/output/option.ts";
import type { CliContext } from "../../context.ts";
import { HubClient } from "../../hub-client.ts";
import { siteIdAtHub } from "../../inspect/site-names.ts";
import { type VerbOptions, withVerbOptions } from "../options.ts";
import { askInTurn, parseCount, parseTimeout, selectSites } from "./many-sites.ts";

/** The hub asks a site for its objects at most every 10 s. */
const POLL_MS = 5_000;

interface RestartOptions extends VerbOptions {
  selector?: string;
  namespace?: string;
  bundle?: string;
  atOnce: number;
  timeout: number;
}

interface Outcome {
  site: string;
  /**
   * `refused` means that nothing was restarted, and `unknown` that the hub or the site did not
   * answer.
   */
  result: "ready" | "not-ready" | "refused" | "unknown" | "not-asked";
  words: string;
}

export function siteRestartCommand(context: CliContext): Command {
  const timeout = new Option("--timeout <time>", "how long to wait until the new Pods are ready");
  const command = new Command("restart")
    .description("restart the Pods of a workload, if its bundle allows that, and wait until they are ready")
    .argument("[site]", "id or name of the site; left out with --selector")
    .argument("[workload]", "such as till or statefulset/db")
    .option("-l, --selector <labels>", "at all sites with these labels; stops when it does not come back at one")
    .option("--at-once <sites>", "with --selector: how many sites restart at the same time", parseCount, 1)
    .option("-n, --namespace <name>", "only in this namespace")
    .option("--bundle <name>", "only in this bundle, and at sites that have it")
    .addOption(timeout.argParser(parseTimeout).default(300_000, "5m"));
  return withVerbOptions(command).action(
    async (first: string | undefined, second: string | undefined, options: RestartOptions) => {
      const { selector, bundle, output } = options;
      if (first === undefined || (selector === undefined) === (second === undefined))
        throw new AppError("usage", "name a site and a workload, or --selector and a workload");
      const hub = new HubClient(context, options);
      const restart = (site: string) => restartAt(hub, site, second ?? first, options);
      const show = (outcome: Outcome): Outcome => {
        if (!wantsData(output)) context.print(outcome.words);
        return outcome;
      };
      let outcomes: Outcome[];
      if (selector === undefined) outcomes = [show(await restart(await siteIdAtHub(hub, first)))];
      else {
        const sites = await selectSites(hub, selector, bundle);
        outcomes = await restartAll(sites, options.atOnce, async (site) => show(await orFailure(site, restart(site))));
        if (!wantsData(output)) context.print(summaryOf(outcomes));
      }
      if (wantsData(output)) context.printData(outcomes);
      if (outcomes.some(({ result }) => result !== "ready")) context.setExitCode(1);
    },
  );
}

async function restartAt(hub: HubClient, site: string, workload: string, options: RestartOptions): Promise<Outcome> {
  const { namespace, bundle, reason, who, timeout } = options;
  const end = performance.now() + timeout;
  const { words, restarted } = await hub.repair(site, "restart", { workload, namespace, bundle, reason, who });
  if (restarted === undefined) return { site, result: "unknown", words };
  if (restarted.ready) return { site, result: "ready", words };
  const title = `${site}: ${restarted.kind} ${restarted.namespace}/${restarted.name} was restarted`;
  let outcome: Outcome = { site, result: "not-ready", words };
  while (performance.now() < end && outcome.result !== "ready") {
    await sleep(POLL_MS);
    outcome = await problemOf(hub, site, restarted).then(
      (problem): Outcome =>
        problem === null
          ? { site, result: "ready", words: `${title}, and is ready again` }
          : { site, result: "not-ready", words: `${title}, and has not come back: ${problem}` },
      (error: unknown) => ({
        site,
        result: "unknown",
        words: `${title}, and its state is unknown: ${formatError(error)}`,
      }),
    );
  }
  return outcome;
}

/** Returns null if the workload is healthy. */
async function problemOf(hub: HubClient, site: string, workload: RestartedWorkload): Promise<string | null> {
  const { bundles, missing } = await hub.get(siteObjectList, `/api/v1/sites/${encodeURIComponent(site)}/objects`);
  const bundle = bundles.find((each) => each.bundle === workload.bundle);
  const object = bundle?.objects.find(
    ({ kind, namespace, name }) => kind === workload.kind && namespace === workload.namespace && name === workload.name,
  );
  if (object !== undefined) return object.health === "healthy" ? null : (object.reason ?? object.health);
  // The hub leaves healthy objects out of a long list.
  if (bundle !== undefined && bundle.more > 0 && bundle.healthy === bundle.total) return null;
  return missing ?? "the site does not list it";
}

async function orFailure(site: string, outcome: Promise<Outcome>): Promise<Outcome> {
  try {
    return await outcome;
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    const result = error.code === "busy" || error.code === "sender" ? "refused" : "unknown";
    return { site, result, words: error.message.startsWith(`${site}: `) ? error.message : `${site}: ${error.message}` };
  }
}

/** No further site is restarted once a workload may be down. */
async function restartAll(
  sites: readonly string[],
  atOnce: number,
  restart: (site: string) => Promise<Outcome>,
): Promise<Outcome[]> {
  const outcomes = await askInTurn(
    sites,
    atOnce,
    restart,
    ({ result }) => result === "not-ready" || result === "unknown",
  );
  return sites.map((site) => outcomes.get(site) ?? { site, result: "not-asked", words: `${site}: not asked` });
}

function summaryOf(outcomes: readonly Outcome[]): string {
  const count = (wanted: Outcome["result"]) => outcomes.filter(({ result }) => result === wanted).length;
  const stopped = count("not-asked") === 0 ? "" : `; stopped, with ${count("not-asked")} not asked`;
  return `restarted and ready at ${count("ready")} of ${outcomes.length} sites${stopped}`;
}
