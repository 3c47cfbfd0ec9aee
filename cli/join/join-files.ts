import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { stringify } from "yaml";
import { type JoinFile, joinFile } from "../../shared/documents/join-file.ts";
import { AppError } from "../../shared/errors.ts";
import { decodeText } from "../../shared/files/decode-text.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import { readYaml } from "../../shared/yaml/read-yaml.ts";
import { readBytesOrNull, readText, readTextOrEmpty, writeWhole } from "../sign/signed-files.ts";
import { readFleetLabels, readSiteRecord } from "../sign/write-site-records.ts";
import { type ListedSite, readSiteList } from "./site-list.ts";

/**
 * The operator needs the secrets and the list of a batch again when its machines ask. They stay in
 * `joins/` of the fleet repository, but never in Git: `<batch>.csv`, and either `<batch>.yaml` or
 * one `<batch>/<site>.yaml` for each row.
 */
const FOLDER = "joins";
const SECRET_BYTES = 32;
const ONLY_FOR_OWNER = 0o600;

export interface JoinBatch {
  name: string;
  sites: readonly ListedSite[];
  files: readonly JoinFile[];
  /** Where the join files are, in the fleet repository. */
  path: string;
}

export interface NewJoinBatch extends Omit<JoinFile, "kind" | "secret" | "site" | "bundles"> {
  /** The list as the operator wrote it, and its name for messages. */
  csv: string;
  from: string;
  /** One join file for each site. */
  each: boolean;
}

/** Join files that exist stay as they are, so an interrupted call can be repeated. */
export async function createJoinFiles(repository: string, batch: NewJoinBatch): Promise<JoinBatch> {
  const { csv, from, each, ...common } = batch;
  const name = common.batch;
  const list = listPath(name);
  const sites = readSiteList(csv, from, await readFleetLabels(repository));
  for (const row of sites) {
    // A machine that replaces another one needs the rights for all that its site runs.
    const record = await readSiteRecord(join(repository, "sites", `${row.site}.json`));
    row.bundles = [...new Set([...row.bundles, ...(record?.bundles ?? [])])];
  }
  const before = await readTextOrEmpty(join(repository, list));
  const { files } = await existingFiles(repository, name);
  if ((before !== "" && before !== csv) || files.some(({ site }) => (site !== undefined) !== each)) {
    throw new AppError("usage", `there is a batch ${name} with another list or other join files`, {
      where: list,
      fix: "choose another name; to correct the list of the batch, edit this file",
    });
  }
  await writeWhole(join(repository, FOLDER, ".gitignore"), "*\n");
  await writeWhole(join(repository, list), csv, ONLY_FOR_OWNER);
  const add = async (path: string, forSites: Pick<JoinFile, "site" | "bundles">) => {
    const file = join(repository, path);
    if ((await readBytesOrNull(file)) !== null) return;
    const secret = randomBytes(SECRET_BYTES).toString("base64url");
    await writeWhole(file, formatJoinFile({ kind: "Join/v1", ...common, ...forSites, secret }), ONLY_FOR_OWNER);
  };
  if (each) for (const { site, bundles } of sites) await add(`${folderPath(name)}/${site}.yaml`, { site, bundles });
  else await add(sharedPath(name), { bundles: [...new Set(sites.flatMap(({ bundles }) => bundles))] });
  return readJoinBatch(repository, name);
}

/** Throws `not-found` where this checkout does not have the batch. */
export async function readJoinBatch(repository: string, name: string): Promise<JoinBatch> {
  const list = listPath(name);
  const csv = await readBytesOrNull(join(repository, list));
  const { files, path } = await existingFiles(repository, name);
  if (csv !== null && files.length > 0) {
    return { name, sites: readSiteList(decodeText(csv, list), list, await readFleetLabels(repository)), files, path };
  }
  throw new AppError("not-found", `this checkout has no batch ${name}`, {
    where: csv === null ? list : path,
    fix: `run this where \`skerry join create\` ran, or copy the folder ${FOLDER}/ from there`,
  });
}

/** Names of the batches in this checkout. */
export async function listJoinBatches(repository: string): Promise<string[]> {
  return (await listFolder(join(repository, FOLDER))).flatMap((file) => /^([^.]+)\.csv$/.exec(file)?.[1] ?? []);
}

async function existingFiles(repository: string, name: string): Promise<Pick<JoinBatch, "files" | "path">> {
  const shared = sharedPath(name);
  const read = async (path: string) => readYaml(await readText(join(repository, path)), path, joinFile);
  if ((await readBytesOrNull(join(repository, shared))) !== null) return { files: [await read(shared)], path: shared };
  const folder = folderPath(name);
  const names = (await listFolder(join(repository, folder))).filter((file) => /^[^.]+\.yaml$/.test(file));
  return { files: await Promise.all(names.map((file) => read(`${folder}/${file}`))), path: `${folder}/` };
}

function formatJoinFile(file: JoinFile): string {
  const { fleet, until } = file;
  const text = stringify(file, { compat: "yaml-1.1", lineWidth: 0 });
  return `# For new sites of the fleet ${fleet}, until ${until}. Keep this file secret.\n${text}`;
}

function listPath(name: string): string {
  return `${FOLDER}/${name}.csv`;
}

function sharedPath(name: string): string {
  return `${FOLDER}/${name}.yaml`;
}

function folderPath(name: string): string {
  return `${FOLDER}/${name}`;
}
