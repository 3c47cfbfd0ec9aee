import { Command } from "commander";
import { type AuditHead, findBreak } from "../../shared/audit/chain.ts";
import { type AuditRow, auditRow } from "../../shared/audit/entry.ts";
import { validate } from "../../shared/contract/documents/validate.ts";
import { AppError } from "../../shared/errors.ts";
import { type OutputOption, outputOption, wantsData } from "../../shared/output/option.ts";
import { auditChanges } from "../../shared/texts/audit-text.ts";
import { formatLogTime } from "../../shared/texts/time-text.ts";
import type { CliContext } from "../context.ts";
import { HubClient, type HubOptions } from "../hub-client.ts";
import { readText } from "../sign/signed-files.ts";

/** `skerry audit ls|export|verify` shows who changed what. */
export function auditCommand(context: CliContext): Command {
  const command = new Command("audit");
  withTokenOptions(command.command("ls"))
    .description("show who changed what and why, the oldest first")
    .addOption(outputOption())
    .action(async (options: HubOptions & OutputOption) => {
      const entries = await readAll(context, options);
      if (wantsData(options.output)) return context.printData(entries);
      for (const entry of entries) {
        const { at, who, action, target, reason } = entry;
        const what = [action, target].filter(Boolean).join(" ");
        context.print(`${formatLogTime(at)}  ${who}  ${what}${reason === null ? "" : `: ${reason}`}`);
        context.print(auditChanges(entry).map((line) => `    ${line}`));
      }
    });
  withTokenOptions(command.command("export"))
    .description("print the whole log, one JSON object in each line, the oldest first")
    .addOption(outputOption())
    .action(async (options: HubOptions) => {
      for (const row of await readAll(context, options)) context.printRecord(row);
    });
  withTokenOptions(command.command("verify"))
    .description("prove that no row was changed or removed, and name the first one that was")
    .argument("[file]", "an export in JSON (default: the log of the hub)")
    .option("--known <number:hash>", "a row that you know from before, as the hub's own log shows it", collect, [])
    .addHelpText("after", "\nExample:\n  skerry audit verify --known 57:3fa9c1...")
    .action(async (file: string | undefined, options: HubOptions & { known: readonly string[] }) => {
      const known = options.known.map(parseHead);
      const rows =
        file === undefined ? await readAll(context, options) : parseRows(await readText(context.path(file)), file);
      const fault = findBreak(rows, known);
      if (fault !== null) {
        throw new AppError("digest", `the audit log is not whole: ${fault}`, {
          where: file,
          fix: "compare it with an older export, and find out who could write to the hub's database",
        });
      }
      const last = rows.at(-1);
      const end = last === undefined ? "" : `; the last one is ${last.number}:${last.hash}`;
      context.print(`${rows.length} ${rows.length === 1 ? "row" : "rows"}, none changed or missing${end}`);
    });
  return command;
}

function withTokenOptions(command: Command): Command {
  return command
    .option("--hub <url>", "address of the hub (default: $SKERRY_HUB, or the one in the root)")
    .option(
      "--token-file <file>",
      "file with the token of an auditor (default: $SKERRY_TOKEN_FILE, $SKERRY_TOKEN, or `skerry login`)",
    );
}

/** Returns the entries oldest first. */
async function readAll(context: CliContext, options: HubOptions): Promise<AuditRow[]> {
  const hub = new HubClient(context, options);
  const pages: AuditRow[][] = [];
  for (let before: number | undefined; ;) {
    const { entries, next } = await hub.audit(before);
    pages.push(entries);
    if (next === null) return pages.flat().toReversed();
    before = next;
  }
}

function parseRows(text: string, file: string): AuditRow[] {
  const lines = text.split("\n").filter((line) => line.trim() !== "");
  return lines.map((line, index) => {
    const where = `${file}:${index + 1}`;
    try {
      return validate(auditRow, JSON.parse(line), where);
    } catch (cause) {
      if (cause instanceof AppError) throw cause;
      throw new AppError("malformed", "this line is not JSON", { where, cause });
    }
  });
}

function parseHead(text: string): AuditHead {
  const [, number = "", hash = ""] = /^(\d{1,15}):([0-9a-f]{64})$/.exec(text) ?? [];
  if (hash !== "") return { number: Number(number), hash };
  throw new AppError("usage", `--known ${text} is not valid`, {
    fix: "copy it from the last line of `skerry audit verify`, or from the hub's own log",
  });
}

function collect(text: string, all: readonly string[]): string[] {
  return [...all, text];
}
