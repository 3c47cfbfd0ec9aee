import { globSync } from "node:fs";
import { join } from "node:path";
import { Command } from "commander";
import { formatTimestamp, positiveInteger, timestamp } from "../../../shared/contract/documents/schema-types.ts";
import { SITE_NAMESPACE } from "../../../shared/contract/documents/site-record.ts";
import { AppError } from "../../../shared/errors.ts";
import { listFolder } from "../../../shared/files/list-folder.ts";
import type { CliContext } from "../../context.ts";
import { keptSecrets, noteOfMissingValues } from "../../features/secrets/seal-records.ts";
import { requireAcceptedValues } from "../../release/checks/refused-values.ts";
import { checkDrafted } from "../../sign/check-drafts.ts";
import { editorSchema } from "../../sign/editor-schemas.ts";
import { type GroupKeyOption, readGroupKeys, withGroupKeyOption } from "../../sign/group-keys.ts";
import { signingKeys } from "../../sign/local-keys.ts";
import { readNewestRoots } from "../../sign/lost-documents.ts";
import { roleKeys } from "../../sign/sign-file.ts";
import { draftRecords, siteDraft, writeRecord } from "../../sign/write-site-records.ts";
import { type SigningOptions, signAndPrint, withSigningOptions } from "../signing.ts";
import { addAcceptCommands, addRetireCommand } from "./accept.ts";

interface SignOptions extends SigningOptions, GroupKeyOption {
  createdAt?: string;
  number?: string;
}

export function siteRecordCommands(context: CliContext): Command {
  const command = new Command("site");
  const sign = command
    .command("sign <site.yaml...>")
    .description("create and sign sites/<id>.json from each draft; one invalid draft, and nothing is written");
  withGroupKeyOption(withSigningOptions(sign))
    .option("--created-at <time>", "date of the record, RFC 3339 in UTC (default: now)")
    .option("--number <n>", "minimum number of the record, if the site or the hub has a higher one than this checkout")
    .action(async (drafts: string[], options: SignOptions) => {
      const createdAt = options.createdAt ?? formatTimestamp(context.now);
      if (!timestamp.safeParse(createdAt).success) {
        throw new AppError("usage", `--created-at ${createdAt} is not a time`, { fix: "write 2026-01-31T12:00:00Z" });
      }
      const minNumber = Number(options.number ?? 1);
      if (!positiveInteger.safeParse(minNumber).success) {
        throw new AppError("usage", `--number ${options.number} is not a positive whole number`);
      }
      const roots = await readNewestRoots(context.repo());
      const root = roots.newest.document;
      const secretsOf = keptSecrets(context, context.repo(), roots);
      const groupKeys = await readGroupKeys(options, context.path);
      const files = drafts.flatMap((draft) => expanded(draft, context.folder)).map(context.path);
      const records = await draftRecords(
        context.repo(),
        files,
        { root, createdAt, minNumber, groupKeys, secretsOf },
        context.progress,
      );
      const warnings = await checkDrafted(context.repo(), roots.newest, records, minNumber, context.progress);
      await requireAcceptedValues(
        context.repo(),
        records.map(({ present, next }) => ({ record: present, draft: next })),
      );
      const keys = roleKeys(root, root.roles.site);
      // The key is checked first, so that no record loses its signatures if the user has none.
      await signingKeys(context, options, root.fleet, keys);
      const fileNames = await listFolder(join(context.repo(), "sites"));
      for (const record of context.progress.over("writing site records", records))
        await writeRecord(record, fileNames, context.journal);
      await signAndPrint(context, options, {
        fleet: root.fleet,
        files: records.map(({ file }) => file),
        namespace: SITE_NAMESPACE,
        keys,
      });
      context.printNotes("warning", warnings);
      if (records.some(({ content }) => content !== null)) await noteOfMissingValues(context);
    });
  command
    .command("schema")
    .description("print the JSON Schema of site files, for editors")
    .action(() => context.printData(editorSchema("site", siteDraft)));
  addAcceptCommands(command, context);
  addRetireCommand(command, context);
  return command;
}

/** The shells of Windows pass `sites/*.yaml` on as it is. */
function expanded(pattern: string, cwd: string): string[] {
  const files = pattern.includes("*") ? globSync(pattern, { cwd }).toSorted() : [];
  return files.length > 0 ? files : [pattern];
}
