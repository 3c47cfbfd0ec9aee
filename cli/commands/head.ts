import { Command } from "commander";
import { HEAD_NAMESPACE } from "../../shared/contract/documents/fleet-head.ts";
import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import { roleSigners } from "../../shared/verify/root.ts";
import type { CliContext } from "../context.ts";
import { fetchOrigin } from "../git/repository.ts";
import { signingKeys } from "../sign/local-keys.ts";
import { readNewestRoots } from "../sign/lost-documents.ts";
import { roleKeys } from "../sign/sign-file.ts";
import { writeHead } from "../sign/write-head.ts";
import { openFleet, type SigningOptions, signAndPrint, withSigningOptions } from "./signing.ts";

export function headCommand(context: CliContext): Command {
  const command = new Command("head");
  const sign = command
    .command("sign")
    .description("create head.json from the newest published versions and sign it; `skerry publish` publishes it");
  withSigningOptions(sign).action(async (options: SigningOptions) => {
    const { repository, newest } = await openFleet(context);
    roleSigners(newest, "head"); // This throws if the root has no such role.
    const keys = roleKeys(newest.document, newest.document.roles.head);
    // Without a key, write nothing.
    await signingKeys(context, options, newest.document.fleet, keys);
    if (repository.origin !== "") await fetchOrigin(repository);
    await readNewestRoots(repository.folder);
    const now = formatTimestamp(context.now);
    const { file, head, leftOut } = await writeHead(repository, newest, now, context.journal);
    context.printNotes("left out", leftOut);
    const versions = Object.entries(head.newest).map(([bundle, pair]) => `, ${bundle} ${pair.join(".")}`);
    context.print(`head ${head.number} of ${head.createdAt}: root ${head.root}${versions.join("")}`);
    await signAndPrint(context, options, { fleet: head.fleet, files: [file], namespace: HEAD_NAMESPACE, keys });
  });
  return command;
}
