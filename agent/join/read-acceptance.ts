import { join } from "node:path";
import { type TrustMessage, toRelay } from "../../shared/contract/messages/relayed-documents.ts";
import { AppError } from "../../shared/errors.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import type { Source } from "../../shared/source/source.ts";

/**
 * Reads from a USB drive what the hub answers to a machine that was accepted: the roots, and the
 * record with the machine's report key. Nothing is verified here. Throws `AppError`.
 */
export async function readAcceptance(source: Source, folder: string, reportKey: string): Promise<TrustMessage> {
  const roots = await source.roots((await source.heads()).get("trust") ?? "trust@0", 0);
  for (const file of await listFolder(join(folder, "sites"))) {
    const record = /^[a-z0-9-]+\.zst$/.test(file) ? await source.record("", file.slice(0, -".zst".length)) : null;
    if (record !== null && Buffer.from(record.body).includes(reportKey))
      return { roots: roots.map(toRelay), record: toRelay(record) };
  }
  throw new AppError("not-found", "this machine is not a site yet, and the drive has no record with its keys", {
    fix: "bring the request of `adopt --report` to the operator, who accepts the machine and writes the drive again",
  });
}
