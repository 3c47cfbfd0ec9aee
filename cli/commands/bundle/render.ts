import { existsSync } from "node:fs";
import { type Command, Option } from "commander";
import { canonicalJson } from "../../../shared/contract/documents/canonical-json.ts";
import type { Labels } from "../../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../../shared/errors.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { type OutputOption, outputOption, wantsData } from "../../../shared/output/option.ts";
import { plainJson } from "../../../shared/plain-text.ts";
import { PLACEHOLDER_DIGEST } from "../../build/images/lock-file.ts";
import { parseVersion } from "../../bundle-version.ts";
import type { CliContext } from "../../context.ts";
import { renderForSite } from "../../inspect/render-for-site.ts";
import { findVersion, type VersionContent } from "../../inspect/versions.ts";
import { buildWorkTree } from "../../lock/build-work-tree.ts";
import { siteIdInRepository } from "../../records/named-sites.ts";
import { applyLabels, parseLabelArguments } from "../../records/relabel.ts";
import { openFleet } from "../signing.ts";
import { historyReader, pathInRepository } from "./open-folder.ts";

interface RenderOptions extends OutputOption {
  site?: string;
  labels?: string;
}

export function addRenderCommand(command: Command, context: CliContext): void {
  const labels = "a new site with these labels, as in ring=lab,region=north (default: no labels)";
  command
    .command("render <name@version|folder>")
    .description("print the objects that a site applies, one JSON object per line; secrets stay encrypted")
    .option("--site <site>", "site whose signed record sets the values")
    .addOption(new Option("--labels <labels>", labels).conflicts("site"))
    .addOption(outputOption())
    .action(async (reference: string, options: RenderOptions) => {
      const site =
        options.site === undefined ? parseLabels(options.labels) : await siteIdInRepository(context, options.site);
      const isFolder = /[/\\]/.test(reference) || (!reference.includes("@") && existsSync(context.path(reference)));
      const objects = await (isFolder ? renderFolder : renderVersion)(context, reference, site);
      // Objects of different kinds have different fields, and a CSV header needs all of them.
      if (options.output === "csv") context.printData(objects);
      else if (wantsData(options.output)) for (const object of objects) context.printRecord(object);
      else context.print(objects.map((object) => plainJson(canonicalJson(object).trimEnd())));
    });
}

function parseLabels(text: string | undefined): Labels {
  const {
    sites: [word],
    changes,
  } = parseLabelArguments(text ? text.split(",") : []);
  if (word === undefined) return applyLabels({}, changes);
  throw new AppError("usage", `${word} is not a label`, { fix: "write --labels ring=lab,region=north" });
}

async function renderVersion(context: CliContext, reference: string, site: string | Labels): Promise<KubeObject[]> {
  const { repository, newest } = await openFleet(context);
  return await renderForSite(
    repository.folder,
    await findVersion(repository, ...parseVersion(reference)),
    site,
    newest,
  );
}

async function renderFolder(context: CliContext, folder: string, site: string | Labels): Promise<KubeObject[]> {
  const { repository, newest, chain } = await openFleet(context);
  const path = await pathInRepository(repository.folder, context.path(folder));
  const { built, root } = await buildWorkTree(
    context,
    repository,
    path,
    newest.document,
    historyReader(context, repository, chain),
  );
  const version: VersionContent = { ...built, state: "built", document: { body: built.body, signatures: new Map() } };
  const objects = await renderForSite(repository.folder, version, site, { ...newest, document: root });
  // An image that is not locked yet appears as its author wrote it.
  return JSON.parse(JSON.stringify(objects).replaceAll(`@${PLACEHOLDER_DIGEST}`, "")) as KubeObject[];
}
