/** `skerry revert` and `skerry bundle revert` take reverted versions out of `main` alike. */

import { listFirst } from "../../shared/list-first.ts";
import type { Draft } from "../checkout/draft.ts";
import type { CliContext } from "../context.ts";
import type { Repository } from "../git/repository.ts";
import { confirm } from "../output/confirm.ts";
import { otherReaders, revertedSources, type SourceRevert } from "./revert-sources.ts";

const NAMED = 3;

/** Maps files to the other bundles that read them. */
type Readers = ReadonlyMap<string, readonly string[]>;

export interface TakeOut extends SourceRevert {
  edits: Draft["edits"];
  /** The edits of these files would change other bundles too. */
  shared: Readers;
}

export async function planTakeOut(repository: Repository, revert: SourceRevert): Promise<TakeOut> {
  const edits = await revertedSources(repository, revert);
  const shared = await otherReaders(repository, revert.bundle, [...edits.keys()]);
  return { ...revert, edits, shared };
}

/** Returns the edits without those of shared files, unless the person wants these too. */
export async function chooseEdits(context: CliContext, takeOut: TakeOut, withShared: boolean): Promise<Draft["edits"]> {
  const { edits, shared } = takeOut;
  if (shared.size === 0 || withShared) return edits;
  const question = `Also restore ${describeShared(shared)}? That takes the change out of these bundles too.`;
  if (context.isInteractive === true && (await confirm(context, question))) return edits;
  return new Map([...edits].filter(([file]) => !shared.has(file)));
}

/** `skerry apply` recognizes a revert by this title. */
export function takeOutTitle(revert: SourceRevert): string {
  return `Revert "${revertedNames(revert)}"`;
}

export function revertedNames({ bundle, versions }: SourceRevert): string {
  return `${bundle} ${versions.join(", ")}`;
}

/** Fails if `chosen` leaves a change in `main`, because the next release would be refused. */
export function failIfChangeStays(context: CliContext, takeOut: TakeOut, chosen: Draft["edits"]): void {
  const { bundle, versions, edits, shared } = takeOut;
  if (chosen.size === edits.size) return;
  context.printError(
    `A change of ${revertedNames(takeOut)} is still in ${describeShared(shared)}. To take it out of all these bundles, run this command again with --with-shared. To keep it, release ${bundle} with \`--accept reverted:${versions.at(-1)}\`.`,
  );
  context.setExitCode(1);
}

function describeShared(readers: Readers): string {
  const names = [...new Set([...readers.values()].flat())];
  const read = names.length === 1 ? "reads" : "read";
  return `${listFirst([...readers.keys()], NAMED)}, which ${listFirst(names, NAMED)} also ${read}`;
}
