import { setTimeout as pause } from "node:timers/promises";
import { siteDetails } from "../../shared/contract/api/site.ts";
import { parseCanonicalJson } from "../../shared/contract/documents/canonical-json.ts";
import { SITE_MAX_BYTES, type SiteRecord, siteRecord } from "../../shared/contract/documents/site-record.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { AppError } from "../../shared/errors.ts";
import { siteOfPath } from "../../shared/repository/document-files.ts";
import { recordBranch } from "../../shared/source/source.ts";
import type { CliContext } from "../context.ts";
import { branchHead, findBlobs, openRepository } from "../git/repository.ts";
import { gitText } from "../git/run-git.ts";
import type { HubClient } from "../hub-client.ts";

/** This is three times a hub's default `poll` interval. */
const WAIT_SECONDS = 90;

/**
 * A run that starts before the hub has polled would miss the records that were just published. The
 * records are pushed together, so waiting for one of them is enough. Outside a checkout this does
 * nothing.
 */
export async function waitForRecords(context: CliContext, hub: HubClient): Promise<void> {
  try {
    const record = await lastPublishedRecord(context.repo());
    if (record === null) return;
    const { id, number } = record;
    const isRead = async () => (await hub.get(siteDetails, `/api/v1/sites/${id}`)).record.number >= number;
    for (let second = 0; second < WAIT_SECONDS; second += 1) {
      if (await isRead()) return;
      await context.progress.during("waiting until the hub has read the new site records", () => pause(1000));
    }
    context.printNotes("warning", [`the hub does not have record ${number} of ${id}; see \`skerry fleet status\``]);
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
  }
}

async function lastPublishedRecord(folder: string): Promise<SiteRecord | null> {
  const repository = await openRepository(folder);
  const log = ["-c", "log.showSignature=false", "log", "-1", "--format=", "--name-only", "--", "sites/*.json"];
  const [path = ""] = (await gitText(repository.folder, log)).split("\n");
  const id = siteOfPath(path);
  const head = id ? await branchHead(repository, recordBranch(sha256Hex(id))) : null;
  const [bytes] = head === null ? [] : await findBlobs(repository.folder, [`${head}:${path}`]);
  return (bytes && siteRecord.safeParse(parseCanonicalJson(bytes, path, SITE_MAX_BYTES)).data) ?? null;
}
