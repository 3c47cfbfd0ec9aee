import { join } from "node:path";
import { Command } from "commander";
import { canonicalJson, parseCanonicalJson } from "../../../shared/contract/documents/canonical-json.ts";
import {
  ROOT_MAX_BYTES,
  ROOT_NAMESPACE,
  type RootDocument,
  rootDocument,
} from "../../../shared/contract/documents/root.ts";
import { formatTimestamp } from "../../../shared/contract/documents/schema-types.ts";
import { validate } from "../../../shared/contract/documents/validate.ts";
import { AppError } from "../../../shared/errors.ts";
import { listFolder } from "../../../shared/files/list-folder.ts";
import { type OutputOption, outputOption, wantsData } from "../../../shared/output/option.ts";
import { plainJson } from "../../../shared/plain-text.ts";
import { parseRoot } from "../../../shared/verify/root.ts";
import { refuseHarms } from "../../build/harms.ts";
import type { CliContext } from "../../context.ts";
import { rootHarms, rootWarnings } from "../../inspect/root-effects.ts";
import { rootView } from "../../inspect/root-view.ts";
import { readNewestRoots } from "../../sign/lost-documents.ts";
import { rightsNotes } from "../../sign/new-rights.ts";
import { readRootChain } from "../../sign/root-chain.ts";
import { roleKeys } from "../../sign/sign-file.ts";
import { readBytes, readSignedDocument } from "../../sign/signed-files.ts";
import { writeRoot } from "../../sign/write-root.ts";
import { type AcceptOption, acceptOption } from "../accept-option.ts";
import { type SigningOptions, signAndPrint, withSigningOptions } from "../signing.ts";
import { rootLines } from "./output.ts";

export function rootCommand(context: CliContext): Command {
  const command = new Command("root");
  const write = (first: boolean) => async (options: { from: string }) => {
    const draft = { from: context.path(options.from), first, createdAt: formatTimestamp(context.now) };
    const file = await writeRoot(context.repo(), draft, context.journal);
    context.print(file);
    if (first) return;
    const roots = await readRootChain(context.repo());
    const next = parseRoot({ body: await readBytes(file), signatures: new Map() });
    context.printNotes("rights", await rightsNotes(context.repo(), roots.chain, next.document));
    const harms = await rootHarms(context, roots, next.document);
    context.printNotes(
      "warning",
      harms.flatMap(({ message, fix }) => [message, fix]),
    );
    context.printNotes("warning", await rootWarnings(context, roots, next));
  };
  command
    .command("init")
    .description("create root/1.json from a draft")
    .requiredOption("--from <root.yaml>", "draft with fleet, keys (files), roles, hubs and bundles")
    .action(write(true));
  command
    .command("rotate")
    .description(
      "create the next root from a draft; the thresholds of the current and the new root must sign it. Names the sites and versions that it would break",
    )
    .requiredOption("--from <root.yaml>", "draft, as for init")
    .action(write(false));
  withSigningOptions(command.command("sign").description("sign the root with the highest number"))
    .addOption(acceptOption())
    .action(async (options: SigningOptions & AcceptOption) => {
      const { file, document, previous } = await readHighestRoot(context.repo());
      if (previous !== undefined) await readNewestRoots(context.repo());
      const roots = previous === undefined ? null : await readRootChain(context.repo());
      if (roots !== null && roots.newest.document.number < document.number)
        refuseHarms(await rootHarms(context, roots, document), { names: options.accept ?? [] });
      const previousKeys = previous === undefined ? {} : roleKeys(previous, previous.roles.root);
      const keys = { ...previousKeys, ...roleKeys(document, document.roles.root) };
      await signAndPrint(context, options, { fleet: document.fleet, files: [file], namespace: ROOT_NAMESPACE, keys });
    });
  command
    .command("show")
    .description("show keys, roles and delegations of the current root, and the digest that sites pin")
    .addOption(outputOption())
    .action(async ({ output }: OutputOption) => {
      const roots = await readRootChain(context.repo());
      const next = await readSignedDocument(rootFile(context.repo(), roots.newest.document.number + 1));
      const view = rootView(roots, next);
      if (output === "json") context.print(plainJson(canonicalJson(view).trimEnd()));
      else if (wantsData(output)) context.printData(view);
      else context.print(rootLines(view));
    });
  command
    .command("verify")
    .description("verify the chain of roots; fails if the newest root lacks signatures")
    .action(async () => {
      const { newest, pending } = await readRootChain(context.repo());
      if (pending !== undefined) throw pending;
      context.print(`root ${newest.document.number} of fleet ${newest.document.fleet} is valid`);
    });
  return command;
}

async function readHighestRoot(
  repository: string,
): Promise<{ file: string; document: RootDocument; previous: RootDocument | undefined }> {
  const names = await listFolder(join(repository, "root"));
  const number = Math.max(0, ...names.flatMap((name) => Number(/^(\d+)\.json$/.exec(name)?.[1] ?? [])));
  if (number === 0) {
    throw new AppError("usage", "there is no root to sign", { fix: "run `skerry root init --from root.yaml`" });
  }
  const read = async (n: number) => {
    const file = rootFile(repository, n);
    return validate(rootDocument, parseCanonicalJson(await readBytes(file), file, ROOT_MAX_BYTES), file);
  };
  const previous = number === 1 ? undefined : await read(number - 1);
  return { file: rootFile(repository, number), document: await read(number), previous };
}

function rootFile(repository: string, number: number): string {
  return join(repository, "root", `${number}.json`);
}
