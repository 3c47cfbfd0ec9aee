import { join } from "node:path";
import { siteId } from "../../shared/contract/documents/schema-types.ts";
import { descriptionOf } from "../../shared/contract/documents/site-details.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import { hasName } from "../../shared/findings/site-filter.ts";
import { siteOfPath } from "../../shared/repository/document-files.ts";
import type { CliContext } from "../context.ts";
import { openRepository } from "../git/repository.ts";
import { idAmong } from "../inspect/site-names.ts";
import { readRootChain } from "../sign/root-chain.ts";
import { readSiteRecord } from "../sign/write-site-records.ts";
import { readSites } from "./change-records.ts";

/**
 * Replaces display names by the ids of their sites, without a hub. Other texts stay as they are.
 * Only a signed record counts, because anyone who can push could give a file another site's name.
 * A text in the form of an id is never a name, because it may mean a site that has no record yet.
 */
export async function siteIdsInRepository(context: CliContext, texts: readonly string[]): Promise<string[]> {
  const names = texts.filter((text) => !siteId.safeParse(text).success);
  if (names.length === 0) return [...texts];
  const repository = await openRepository(context.repo());
  const folder = join(repository.folder, "sites");
  const ids = new Set((await listFolder(folder)).flatMap((file) => siteOfPath(`sites/${file}`) ?? []));
  const candidates: string[] = [];
  for (const id of ids) {
    const record = await readSiteRecord(join(folder, `${id}.json`)).catch(() => null);
    if (names.some((name) => hasName(descriptionOf(record?.values ?? {}), name))) candidates.push(id);
  }
  if (candidates.length === 0) return [...texts];
  const { sites } = await readSites(repository, (await readRootChain(repository.folder)).newest, candidates);
  const named = sites.map(({ record }) => ({ id: record.id, ...descriptionOf(record.values) }));
  return texts.map((text) => (names.includes(text) ? (idAmong(named, text) ?? text) : text));
}

export async function siteIdInRepository(context: CliContext, text: string): Promise<string> {
  return (await siteIdsInRepository(context, [text]))[0] ?? text;
}
