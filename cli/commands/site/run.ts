import { randomBytes } from "node:crypto";
import { Command, Option } from "commander";
import type { ActionRunRequest } from "../../../shared/contract/api/actions.ts";
import { type ActionParameters, PARAMETER_RULE, PARAMETER_VALUE } from "../../../shared/contract/documents/action.ts";
import { AppError } from "../../../shared/errors.ts";
import { listFirst } from "../../../shared/list-first.ts";
import { wantsData } from "../../../shared/output/option.ts";
import { formatCount } from "../../../shared/texts/labels.ts";
import type { CliContext } from "../../context.ts";
import { HubClient } from "../../hub-client.ts";
import { type PersonOptions, type VerbOptions, withPersonOptions, withVerbOptions } from "../options.ts";
import { type ActionOutcome, followAction } from "./follow-action.ts";
import { askInTurn, parseCount, parseTimeout, selectSites } from "./many-sites.ts";
import { findSite } from "./show.ts";

const NAMED_SITES = 20;

interface ActionOptions extends PersonOptions {
  selector?: string;
  id?: string;
  atOnce: number;
  timeout: number;
}

type Start = Pick<ActionRunRequest, "id" | "reason" | "parameters">;

export function siteRunCommand(context: CliContext): Command {
  const command = actionCommand("run")
    .description("run an action that the bundle's owners have signed, and print its output and exit code")
    .option("-p, --param <name=value>", "a parameter of the action; can be repeated", addParameter)
    .option("--id <id>", "repeat the request with this id, which no site runs twice (default: a new id)");
  return withVerbOptions(command).action(async () => {
    const options = command.opts<ActionOptions & VerbOptions & { param?: ActionParameters }>();
    const { id = randomBytes(6).toString("hex"), reason, param: parameters } = options;
    await askSites(context, command, { id, reason, parameters });
  });
}

export function siteResultCommand(context: CliContext): Command {
  const command = actionCommand("result")
    .description("print the output and exit code of an action that has run, or wait until it ends")
    .option("--id <id>", "the run with this id (default: the last run)");
  return withPersonOptions(command).action(() => askSites(context, command, null));
}

function actionCommand(name: string): Command {
  const timeout = new Option("--timeout <time>", "how long to wait for a hub or site that has stopped answering");
  return new Command(name)
    .argument("[site]", "id or name of the site; left out with --selector")
    .argument("[bundle]", "the bundle that has the action")
    .argument("[action]", "such as printer-test; `skerry site show` lists them")
    .option("-l, --selector <labels>", "at all sites with these labels and this bundle; equal results are grouped")
    .option("--at-once <sites>", "with --selector: how many sites are asked at the same time", parseCount, 1)
    .addOption(timeout.argParser(parseTimeout).default(300_000, "5m"));
}

/** Without `start`, the sites are only asked for their results. */
async function askSites(context: CliContext, command: Command, start: Start | null): Promise<void> {
  const options = command.opts<ActionOptions>();
  const { selector, who, id, atOnce, timeout: patienceMs } = options;
  const [where = "", bundle, action, extra] = selector === undefined ? command.args : [selector, ...command.args];
  if (bundle === undefined || action === undefined || extra !== undefined)
    throw new AppError("usage", "name a site, a bundle and an action, or --selector, a bundle and an action");
  const hub = new HubClient(context, options);
  const sites = selector === undefined ? [(await findSite(hub, where)).id] : await selectSites(hub, where, bundle);
  if (start !== null) context.printNotes("id", [start.id]);
  const ask = async (site: string): Promise<ActionOutcome> => {
    let shown = "";
    const onWait = (message: string): void => {
      if (message !== shown) context.printNotes("waiting", [`${site}: ${message}`]);
      shown = message;
    };
    return await followAction(site, { who, bundle, action, id, ...start }, { hub, patienceMs, onWait });
  };
  // An action that has cut off one site must not cut off the others.
  const isCutOff = ({ result, run }: ActionOutcome): boolean => start !== null && result === "unknown" && run === null;
  const answered = await askInTurn(sites, atOnce, ask, isCutOff);
  const message = "not asked, because another site stopped answering";
  const outcomes = sites.map(
    (site): ActionOutcome => answered.get(site) ?? { site, result: "not-asked", message, run: null },
  );
  const succeeded = outcomes.filter(({ result }) => result === "succeeded").length;
  if (succeeded < sites.length) context.setExitCode(1);
  if (wantsData(options.output)) return context.printData(outcomes);
  if (selector === undefined) context.print(...outcomes.map(siteLines));
  else context.print(groupLines(outcomes), `succeeded at ${succeeded} of ${formatCount(sites.length, "site")}`);
  if (outcomes.some(isCutOff))
    context.print(`To go on, repeat this command with \`--id ${start?.id}\`. No site runs the action twice.`);
}

function siteLines(outcome: ActionOutcome): string[] {
  const { site, message, run } = outcome;
  return [...outputOf(outcome), `${site}: ${message}${run === null ? "" : ` (started ${run.startedAt})`}`];
}

/** The largest group comes first, so that the unusual results stay on the screen. */
function groupLines(outcomes: readonly ActionOutcome[]): string[] {
  const groups = Map.groupBy(outcomes, (outcome) => JSON.stringify([outcome.message, outputOf(outcome)]));
  return [...groups.values()]
    .toSorted((a, b) => b.length - a.length)
    .flatMap((group) => {
      const sites = listFirst(
        group.map(({ site }) => site),
        NAMED_SITES,
      );
      return group
        .slice(0, 1)
        .flatMap((first) => [`==> ${sites}: ${first.message}`, ...outputOf(first).map((line) => `    ${line}`)]);
    });
}

function outputOf({ run }: ActionOutcome): string[] {
  return run === null ? [] : [...run.notes.map((note) => `(${note})`), ...run.lines];
}

function addParameter(text: string, given: ActionParameters = {}): ActionParameters {
  const [, name, value = ""] = /^([A-Z][A-Z0-9_]*)=(.*)$/s.exec(text) ?? [];
  if (name === undefined)
    throw new AppError("usage", `--param ${text} is not NAME=VALUE`, { fix: "write it as in --param PRINTER=front" });
  if (name in given) throw new AppError("usage", `the parameter ${name} is given twice`);
  if (!PARAMETER_VALUE.test(value)) throw new AppError("usage", `the parameter ${name} ${PARAMETER_RULE}`);
  return { ...given, [name]: value };
}
