import { Command, Option } from "commander";
import { type BundleRevertView, bundleRevertView } from "../../shared/contract/api/bundle-revert.ts";
import { AppError } from "../../shared/errors.ts";
import { wantsData } from "../../shared/output/option.ts";
import { command as advice } from "../../shared/texts/behind-reasons.ts";
import {
  choicesProblem,
  groupText,
  leftTexts,
  NO_SITE_ROLLS_BACK,
  revertHeadline,
  revertRemarks,
  rollsSitesBack,
  strandedSites,
  strandedText,
} from "../../shared/texts/revert-text.ts";
import { sourceRevertCommand, stillInMainText } from "../../shared/texts/source-revert.ts";
import type { CliContext } from "../context.ts";
import { HubClient } from "../hub-client.ts";
import { waitForMain } from "../inspect/wait-for-main.ts";
import { confirm } from "../output/confirm.ts";
import { type VerbOptions, withMessageOption, withVerbOptions } from "./options.ts";
import type { MainOptions } from "./revert-in-main.ts";

interface RevertOptions extends VerbOptions, MainOptions {
  to?: string;
}

export function revertCommand(context: CliContext): Command {
  const command = new Command("revert")
    .description("revert an application to an earlier version at its sites, and offer to take the change out of main")
    .argument("<bundle>", "name of the application")
    .option("--to <version>", "version to revert to (default: the newest that completed before the present one)")
    .addOption(new Option("--push", "also take the change out of main, without a question").conflicts("branch"))
    .option("--branch <name>", "push the commit that takes the change out to this branch, for a pull request")
    .option("--with-shared", "also restore the files that other bundles read, which changes these bundles too");
  return withVerbOptions(withMessageOption(command)).action((bundle: string, options: RevertOptions) =>
    revert(context, bundle, options),
  );
}

async function revert(context: CliContext, bundle: string, options: RevertOptions): Promise<void> {
  const { output } = options;
  const client = new HubClient(context, options);
  // Without the last release, the hub would revert one version too far, so this waits longer.
  if (options.to === undefined) await waitForMain(context, client, { seconds: 60 });
  const path = `/api/v1/bundles/${encodeURIComponent(bundle)}/revert`;
  const preview = await client.get(bundleRevertView, path, { to: options.to });
  if (preview.choices !== undefined) {
    const { message, fix } = choicesProblem(preview);
    throw new AppError("usage", message, { fix });
  }
  for (const line of previewLines(preview)) (wantsData(output) ? context.printError : context.print)(line);
  context.printNotes("warning", revertRemarks(preview));
  if (preview.runs.length > 0 && context.isInteractive === true && !(await confirm(context, `Revert ${bundle}?`))) {
    context.printError("nothing was changed");
    return context.setExitCode(1);
  }
  const done = preview.runs.length === 0 ? preview : await send(context, client, path, preview, options);
  if (wantsData(output)) context.printData({ ...done, git: sourceRevertCommand(done) });
  else context.print("", resultLine(done));
  const stranded = strandedSites(done);
  if (stranded.length > 0) {
    context.printError(strandedText(stranded));
    context.setExitCode(1);
  }
  const printToErrors: CliContext["print"] = (...lines) => lines.flat().forEach(context.printError);
  await takeOutOfMain(wantsData(output) ? { ...context, print: printToErrors } : context, client, done, options);
}

function send(
  context: CliContext,
  client: HubClient,
  path: string,
  preview: BundleRevertView,
  { reason, who }: RevertOptions,
): Promise<BundleRevertView> {
  // The request names what the person has seen, in case somebody has released a version meanwhile.
  const sending = client.revertBundle(path, { reason, who, to: preview.to ?? undefined, seen: preview.stateId });
  context.sayIfInterrupted?.(
    "The revert was sent to the hub, and may have begun. To make sure, run the command again.",
  );
  return sending;
}

/** The sites come first, so nothing that goes wrong with Git can hold up their rollback. */
async function takeOutOfMain(
  context: CliContext,
  client: HubClient,
  { bundle, versions, to }: BundleRevertView,
  options: RevertOptions,
): Promise<void> {
  const isOrdered = options.push === true || options.branch !== undefined;
  if (versions.length === 0) return;
  if (to === null) {
    if (!isOrdered) return;
    throw new AppError("not-found", `main stays as it is, because ${bundle} has no earlier version to revert to`, {
      fix: "merge a fix",
    });
  }
  if (isOrdered || context.isInteractive === true) {
    context.sayIfInterrupted?.("The hub has the revert, but main may still have the change. Run the command again.");
    // A revert that changes no Git starts sooner without this code.
    const { revertInMain } = await import("./revert-in-main.ts");
    if (await revertInMain(context, client, { bundle, versions, to }, options)) return;
  }
  const flags = context.isInteractive === true ? "" : " In a script, add --push or --branch NAME.";
  context.print(`${stillInMainText({ bundle, to })}${flags}`);
}

function previewLines(view: BundleRevertView): string[] {
  const sites = [...view.groups.map(groupText), ...leftTexts(view)];
  return [revertHeadline(view), ...sites.map((line) => `  ${line}`)];
}

function resultLine({ bundle, runs, groups }: BundleRevertView): string {
  if (runs.length === 0) return `To revert further, run ${advice(`revert ${bundle} --to VERSION`)}.`;
  return rollsSitesBack({ groups })
    ? "The revert has begun. To follow it, run `skerry fleet status`."
    : NO_SITE_ROLLS_BACK;
}
