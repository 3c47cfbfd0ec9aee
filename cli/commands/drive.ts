import { rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { Command } from "commander";
import type { DriveContent, VisitAnswer } from "../../shared/contract/api/drives.ts";
import { joinFile as joinFileSchema } from "../../shared/contract/documents/join-file.ts";
import { validate } from "../../shared/contract/documents/validate.ts";
import { DRIVE_PATHS, type Visit, visit } from "../../shared/contract/messages/drive.ts";
import { AppError, formatError, messageOf } from "../../shared/errors.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import { readTextFile } from "../../shared/files/read-text-file.ts";
import { wantsData } from "../../shared/output/option.ts";
import { readYaml } from "../../shared/yaml/read-yaml.ts";
import type { CliContext } from "../context.ts";
import { HubClient } from "../hub-client.ts";
import { siteIdAtHub } from "../inspect/site-names.ts";
import { writeDrive } from "../publish/write-drive.ts";
import { type PersonOptions, withPersonOptions } from "./options.ts";

export function driveCommand(context: CliContext): Command {
  const command = new Command("drive");
  withPersonOptions(command.command("write"))
    .description("write what the hub would give these sites now to a USB drive, and nothing of other sites")
    .argument("<folder>", "the folder of the drive")
    .argument("[sites...]", "ids or names of the sites")
    .option("--join <file>", "add this join file, for a machine that `skerry-agent install --from` sets up")
    .action((folder: string, sites: string[], options: WriteOptions) => write(context, folder, sites, options));
  withPersonOptions(command.command("read"))
    .description("give the hub the reports and join requests that `skerry-agent adopt --report` has written")
    .argument("<path>", "the folder of the drive, or one file")
    .action((path: string, options: PersonOptions) => read(context, context.path(path), options));
  return command;
}

interface WriteOptions extends PersonOptions {
  join?: string;
}

async function write(
  context: CliContext,
  folder: string,
  names: readonly string[],
  options: WriteOptions,
): Promise<void> {
  if (names.length === 0 && options.join === undefined) {
    throw new AppError("usage", "the drive would be for nobody", {
      fix: "name a site, or give --join FILE for a new machine",
    });
  }
  const joinFile = options.join === undefined ? null : readJoinFile(context.path(options.join));
  const hub = new HubClient(context, options);
  const sites: DriveContent[] = [];
  try {
    const ids = new Set<string>();
    for (const name of names) ids.add(await siteIdAtHub(hub, name));
    for (const id of ids) sites.push(await hub.driveContent(id));
    await writeDrive(context, hub, { folder: context.path(folder), sites, joinFile });
  } finally {
    await hub.close();
  }
  if (wantsData(options.output))
    return context.printData({
      sites: sites.map(({ assignment: _assignment, earlierRecords: _records, ...site }) => site),
    });
  for (const { site, record, bundles } of sites)
    context.print(`${site}: site record ${record}`, bundles.map(bundleLine));
  if (joinFile !== null) context.print("At the new machine, run: sudo skerry-agent install --from FOLDER --images");
  if (sites.length > 0) context.print("At the site, run: sudo skerry-agent adopt FOLDER --report");
}

function readJoinFile(file: string): string {
  const text = readTextFile(file, "the join file cannot be read", "create it with `skerry join create`");
  readYaml(text, file, joinFileSchema);
  return text;
}

function bundleLine({ bundle, versions, note }: DriveContent["bundles"][number]): string {
  const path = versions.map(({ version }) => version).join(", then ") || "is left out";
  return `  ${bundle} ${path}${note === undefined ? "" : ` (${note})`}`;
}

/** A file that the hub refuses does not keep the other files from it. */
async function read(context: CliContext, path: string, options: PersonOptions): Promise<void> {
  const folder = join(path, DRIVE_PATHS.reports);
  const isFile = (await stat(path).catch(() => null))?.isFile() === true;
  const names = isFile ? [] : (await listFolder(folder)).filter((name) => /^[^.].*\.json$/.test(name));
  const files = isFile ? [path] : names.map((name) => join(folder, name));
  if (files.length === 0) {
    throw new AppError("not-found", "there is no report here", {
      where: path,
      fix: "mount the drive; at the site, `skerry-agent adopt FOLDER --report` writes the report",
    });
  }
  const hub = new HubClient(context, options);
  const results: ({ file: string } & VisitAnswer)[] = [];
  for (const file of files) {
    try {
      const content = readVisit(file);
      const answer = await hub.importVisit({ visit: content, who: options.who });
      results.push({ file, ...answer });
      // The hub soon forgets a request without a token, so that one may be needed again.
      if (!isFile && ("token" in content || answer.state === "accepted"))
        await rm(file).catch((error: unknown) =>
          context.printNotes("warning", [`the join request stays on the drive: ${messageOf(error)}`]),
        );
    } catch (error) {
      if (!(error instanceof AppError) || files.length === 1 || error.code === "unreachable") throw error;
      context.printNotes("left out", [`${file}: ${formatError(error)}`]);
      context.setExitCode(1);
    }
  }
  if (wantsData(options.output)) context.printData({ files: results });
  else context.print(results.map(({ message }) => message));
}

function readVisit(file: string): Visit {
  const text = readTextFile(file, "the report cannot be read");
  try {
    return validate(visit, JSON.parse(text), file);
  } catch (cause) {
    const fix = "run `skerry-agent adopt --report` at the site again, and unmount the drive before you remove it";
    throw new AppError("malformed", "this file is not a report of a site, or is damaged", { where: file, fix, cause });
  }
}
