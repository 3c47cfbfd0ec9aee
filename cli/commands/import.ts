import { Command } from "commander";
import { AppError } from "../../shared/errors.ts";
import { looksLikeAddress } from "../../shared/http/source-address.ts";
import type { CliContext } from "../context.ts";
import { readClusterList } from "../features/import/argo/cluster-list.ts";
import { variableNameOf } from "../features/import/old/variables.ts";
import { runImport } from "../features/import/run-import.ts";
import { readText } from "../sign/signed-files.ts";
import { openFleet } from "./signing.ts";

interface ImportOptions {
  clusters?: string;
  public?: string[];
  intoSecret?: string[];
}

/** Commas separate names, but may be part of a value. */
function collectNames(text: string, before: readonly string[] = []): string[] {
  return [...before, ...text.split(/(?<!=.*),/s)];
}

export function importCommand(context: CliContext): Command {
  return new Command("import")
    .description("write bundles and rollout files from a repository of Flux or Argo CD; sign and push nothing")
    .argument("<path>", "checkout of the old repository, or the folder of one cluster in it")
    .argument("[names...]", "applications to import (default: all)")
    .option("--clusters <file>", "clusters of Argo CD, as `argocd cluster list -o json` prints them")
    .option(
      "--public <NAME[=VALUE]>",
      "write this encrypted or missing value in plain text; separate names with commas",
      collectNames,
    )
    .option(
      "--into-secret <NAME>",
      "let containers read this value from a new Secret, which restarts them once",
      collectNames,
    )
    .action(async (path: string, names: string[], options: ImportOptions) => {
      if (looksLikeAddress(path)) {
        throw new AppError("usage", "expected a folder, not an address", {
          fix: "clone the old repository, and name its folder",
        });
      }
      const { repository, newest } = await openFleet(context);
      const publicValues = new Map(
        options.public?.map((text) => [variableNameOf(text.replace(/=.*/s, "")), /=(.*)/s.exec(text)?.[1]]),
      );
      const { clusters } = options;
      const request = {
        path: context.path(path),
        names,
        publicValues,
        argoClusters: clusters === undefined ? [] : readClusterList(await readText(context.path(clusters)), clusters),
        intoSecret: options.intoSecret?.map(variableNameOf) ?? [],
      };
      if (!(await runImport(context, { repository, root: newest.document }, request))) context.setExitCode(1);
    });
}
