import { Command } from "commander";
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
  STILL_IN_MAIN,
  strandedSites,
  strandedText,
} from "../../shared/texts/revert-text.ts";
import { sourceRevertCommand } from "../../shared/texts/source-revert.ts";
import type { CliContext } from "../context.ts";
import { HubClient } from "../hub-client.ts";
import { waitForMain } from "../inspect/wait-for-main.ts";
import { confirm } from "../output/confirm.ts";
import { type VerbOptions, withVerbOptions } from "./options.ts";

interface RevertOptions extends VerbOptions {
  to?: string;
}

export function revertCommand(context: CliContext): Command {
  const command = new Command("revert")
    .description("revert an application to an earlier version, in all of its rollouts that you may change")
    .argument("<bundle>", "name of the application")
    .option("--to <version>", "version to revert to (default: the newest that completed before the present one)");
  return withVerbOptions(command).action((bundle: string, options: RevertOptions) => revert(context, bundle, options));
}

async function revert(context: CliContext, bundle: string, options: RevertOptions): Promise<void> {
  const { reason, who, output } = options;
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
  const unknown = "The revert was sent to the hub, and may have begun. To make sure, run the command again.";
  // The request names what the person has seen, in case somebody has released a version meanwhile.
  const sending = client.revertBundle(path, { reason, who, to: preview.to ?? undefined, seen: preview.stateId });
  context.sayIfInterrupted?.(unknown);
  const done = await sending;
  const git = sourceRevertCommand(done);
  if (wantsData(output)) context.printData({ ...done, git });
  else context.print("", resultLine(done), git === null ? [] : [STILL_IN_MAIN, `  ${git}`]);
  const stranded = strandedSites(done);
  if (stranded.length === 0) return;
  context.printError(strandedText(stranded));
  context.setExitCode(1);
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
