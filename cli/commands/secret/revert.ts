import type { Command } from "commander";
import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { AppError } from "../../../shared/errors.ts";
import { listFirst } from "../../../shared/list-first.ts";
import { type CommitOptions, openSigningContext, type SigningContext } from "../../checkout/signing-context.ts";
import type { CliContext } from "../../context.ts";
import { nextDocument, publishValues } from "../../features/secrets/change-values.ts";
import { earlierFiles, runningEntries } from "../../features/secrets/earlier-values.ts";
import { encryptEntry } from "../../features/secrets/entry-content.ts";
import { readValuesFile } from "../../features/secrets/read-values-file.ts";
import { changedRecords, sealerOf } from "../../features/secrets/seal-records.ts";
import {
  describeEntry,
  type Entry,
  entriesFor,
  formerName,
  NAMED_SITES,
  type ValuesFile,
  variableOf,
  withKnownTo,
} from "../../features/secrets/values-file.ts";
import { HubClient, type HubOptions } from "../../hub-client.ts";
import { waitForRecords } from "../../inspect/wait-for-records.ts";
import { readSignedSites } from "../../records/change-records.ts";
import { readRootChain } from "../../sign/root-chain.ts";
import { withHubAddress } from "../options.ts";
import { withCommitOptions } from "../release.ts";

export function addSecretRevertCommand(command: Command, context: CliContext): void {
  const revert = command
    .command("revert <bundle>")
    .description("after a reverted rotation: sign the values again that the sites run, so that no run changes them");
  withHubAddress(withCommitOptions(revert)).action(async (bundle: string, options: CommitOptions & HubOptions) =>
    revertValues(await openSigningContext(context, options), bundle, options),
  );
}

async function revertValues(signing: SigningContext, bundle: string, options: HubOptions): Promise<void> {
  const { context, checkout } = signing;
  const { folder } = checkout.repository;
  const roots = await readRootChain(folder);
  const before = await readValuesFile(folder, roots);
  const sites = await readSignedSites(signing, roots.newest);
  const running = await runningEntries(context, options, folder, roots, { bundle });
  const names = new Set([...running.values()].flatMap((entries) => Object.keys(entries)));
  // A variable that no site has yet is meant for a later version, and is kept.
  const isInUse = (entry: Entry): boolean => entry.bundle === bundle && names.has(entry.name);
  const differing = (file: ValuesFile): string[] =>
    sites.flatMap(({ record }) => {
      const runs = running.get(record.id);
      const gets = entriesFor(file, record).flatMap((entry) => (isInUse(entry) ? [[entry.name, entry.id]] : []));
      return runs === undefined || equalJson(Object.fromEntries(gets), runs) ? [] : record.id;
    });
  let best = { file: before, others: differing(before) };
  for await (const { file, isSigned } of earlierFiles(folder, roots)) {
    if (best.others.length === 0) break;
    const others = differing(file);
    if (others.length < best.others.length && (await isSigned())) best = { file, others };
  }
  if (best.file === before) context.print(`Git has the values of ${bundle} that most sites run`);
  if (best.others.length > 0) {
    const named = listFirst(best.others, NAMED_SITES);
    context.printNotes("warning", [`these sites run other values, which their next run replaces: ${named}`]);
  }
  const file = best.file === before ? before : await withEarlierEntries(context, before, best.file, isInUse);
  // An interrupted call may have left records to publish, even if the file is unchanged.
  const changes = await changedRecords(sealerOf(context, file), context.progress.over("sealing", sites));
  if (file === before && changes.length === 0) return;
  await publishValues(signing, roots, nextDocument(file), changes, `Restore the secret values of ${bundle}`, false);
  // A run that is resumed before the hub has polled would still assign the rejected values.
  if (!signing.dryRun) await waitForRecords(context, new HubClient(context, options));
}

/** The entries keep their ids, so a site finds the same values in its next record. */
async function withEarlierEntries(
  context: CliContext,
  present: ValuesFile,
  earlier: ValuesFile,
  isWanted: (entry: Entry) => boolean,
): Promise<ValuesFile> {
  const wanted = earlier.entries.filter(isWanted);
  const leak = present.entries.find(
    (entry) => isWanted(entry) && entry.noReturn === true && wanted.every(({ id }) => id !== entry.id),
  );
  if (leak !== undefined) {
    throw new AppError("floor", `${variableOf(leak)} was set with --no-return, so its earlier value may have leaked`, {
      fix: "set another value",
    });
  }
  const keys = new Set(Object.values(present.readers));
  const former = Object.entries(earlier.readers).flatMap(([name, key]) =>
    keys.has(key) ? [] : Object.hasOwn(present.readers, name) ? formerName(name) : name,
  );
  const sealer = sealerOf(context, present);
  const entries = present.entries.filter((entry) => !isWanted(entry));
  for (const entry of wanted) {
    const knownSince = present.entries.find(({ id }) => id === entry.id)?.knownTo ?? [];
    const restored = withKnownTo(entry, [...former, ...knownSince]);
    entries.push(encryptEntry(restored, await sealer.open(entry), present.readers));
    context.print(`restore ${variableOf(entry)}: ${describeEntry(entry)}, set ${entry.setAt}`);
  }
  return { ...present, number: present.number + 1, entries };
}
