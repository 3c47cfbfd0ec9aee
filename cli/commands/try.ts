import { join } from "node:path";
import { Command } from "commander";
import type { CliContext } from "../context.ts";
import { runTrial, type TrialOptions } from "../features/try/run-trial.ts";
import type { HubOptions } from "../hub-client.ts";
import { historyReader, pathInRepository } from "./bundle/open-folder.ts";
import { collect, withHub, withHubAddress } from "./options.ts";
import { openFleet } from "./signing.ts";

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

export function tryCommand(context: CliContext): Command {
  const command = new Command("try")
    .description("run your files at a test site, and apply each saved change; the site undoes all of it afterwards")
    .argument("<name>", "folder in bundles/, or the path of a bundle's folder")
    .option("--context <name>", "context of the test site in your kubeconfig (default: the current one)")
    .option("--job <name>", "also run this Job or CronJob; can be repeated", collect);
  return withHubAddress(command).action(async (name: string, options: TrialOptions & HubOptions) => {
    const { repository, newest, chain } = await openFleet(context);
    const folder = /[/\\]/.test(name) ? context.path(name) : join(repository.folder, "bundles", name);
    const path = await pathInRepository(repository.folder, folder);
    const history = historyReader(context, repository, chain);
    const interrupted = new AbortController();
    // The first signal ends the trial, and a second one ends the command at once.
    const interrupt = () => {
      for (const signal of SIGNALS) process.off(signal, interrupt);
      interrupted.abort();
    };
    for (const signal of SIGNALS) process.on(signal, interrupt);
    const bundle = { repository, path, root: newest, history };
    await runTrial(withHub(context, options), bundle, options, interrupted.signal).finally(interrupt);
  });
}
