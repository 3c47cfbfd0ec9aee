import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { type JoinFile, joinFile } from "../../shared/contract/documents/join-file.ts";
import { AppError } from "../../shared/errors.ts";
import { decodeText } from "../../shared/files/decode-text.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import { readYaml } from "../../shared/yaml/read-yaml.ts";
import { ErrorList } from "../build/error-list.ts";
import { yamlText } from "../build/yaml-text.ts";
import { readDeclaredVariables } from "../inspect/declared-versions.ts";
import { readRootChain } from "../sign/root-chain.ts";
import { readBytesOrNull, readText, readTextOrEmpty, writeWhole } from "../sign/signed-files.ts";
import { readFleetLabels, readSiteRecord } from "../sign/write-site-records.ts";
import { columnOf, countRequired } from "./list-columns.ts";
import { type ListedSite, readSiteList, renamedColumns } from "./site-list.ts";
import { readSheet } from "./spreadsheet.ts";

/**
 * The operator needs a batch's secrets and list again when its machines ask to join. They are kept
 * in `joins/` of the fleet repository, but never in Git. A batch has `<batch>.csv`, and either
 * `<batch>.yaml` or one `<batch>/<site>.yaml` for each row. The meaning of a column depends on the
 * fleet's labels, so `<batch>.labels` records the labels at the time of the batch's creation.
 */
const FOLDER = "joins";
const SECRET_BYTES = 32;
const ONLY_FOR_OWNER = 0o600;

export interface JoinBatch {
  name: string;
  sites: readonly ListedSite[];
  files: readonly JoinFile[];
  /** Says where the join files are in the fleet repository. */
  path: string;
  /** These notes tell the person how the list's columns are read. */
  notes: readonly string[];
}

export interface PlannedBatch extends Omit<JoinFile, "kind" | "secret" | "site" | "bundles"> {
  /** `csv` is the list as the operator wrote it, and `from` names the list in messages. */
  csv: string;
  from: string;
  /** If this is true, each site gets its own join file. */
  each: boolean;
}

/** Existing join files are left unchanged, so an interrupted call can be repeated. */
export async function createJoinFiles(repository: string, batch: PlannedBatch): Promise<JoinBatch> {
  const { csv, from, each, ...common } = batch;
  const name = common.batch;
  const list = listPath(name);
  const fleetLabels = await readFleetLabels(repository);
  const sites = readSiteList(csv, from, fleetLabels, await readDeclaredVariables(repository));
  for (const row of sites) {
    // A machine that replaces another one needs the rights for everything that its site runs.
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
  if (files.some(({ network }) => !equalJson(network, common.network))) {
    throw new AppError("usage", `the join files of the batch ${name} have other network settings`, {
      fix: "choose another name for the batch, or give the new settings to `skerry-agent install`",
    });
  }
  await writeWhole(join(repository, FOLDER, ".gitignore"), "*\n");
  if (files.length === 0) await writeWhole(join(repository, labelsPath(name)), [...fleetLabels, ""].join("\n"));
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

/** Throws `not-found` if this checkout does not have the batch. */
export async function readJoinBatch(repository: string, name: string): Promise<JoinBatch> {
  const list = listPath(name);
  const csv = await readBytesOrNull(join(repository, list));
  const { files, path } = await existingFiles(repository, name);
  if (csv !== null && files.length > 0) {
    const text = decodeText(csv, list);
    const kept = await readBytesOrNull(join(repository, labelsPath(name)));
    const labels = kept === null ? await readFleetLabels(repository) : new Set(String(kept).match(/\S+/g));
    const old = kept === null ? await readAsBefore(repository, text, list, labels, files) : null;
    const variables = await readDeclaredVariables(repository);
    const read = old ?? {
      sites: readSiteList(text, list, labels, variables),
      notes: renamedColumns(text, list, labels),
    };
    return { name, files, path, ...read };
  }
  throw new AppError("not-found", `this checkout has no batch ${name}`, {
    where: csv === null ? list : path,
    fix: `run this where \`skerry join create\` ran, or copy the folder ${FOLDER}/ from there`,
  });
}

/**
 * Reads a list as 0.2.0 did, where every unknown column is a label with exactly its title. Returns
 * null if the batch must come from 0.3.0, whose files look the same.
 */
async function readAsBefore(
  repository: string,
  text: string,
  list: string,
  fleetLabels: ReadonlySet<string>,
  [first]: readonly JoinFile[],
): Promise<Pick<JoinBatch, "sites" | "notes"> | null> {
  const root = (await readRootChain(repository)).chain.find(({ digest }) => digest === first?.root.digest);
  const titles = readSheet(text, list, countRequired)[0]?.cells ?? [];
  const literal = titles.filter((title) => !fleetLabels.has(title.toLowerCase()));
  // Version 0.2.0 refused a root with `rights`, and had no column `displayName`.
  if (root?.document.rights !== undefined || titles.includes("displayName")) return null;
  try {
    const sites = readSiteList(text, list, new Set([...fleetLabels, ...literal]));
    const changed = titles.filter((title) => {
      const column = columnOf(title, titles, fleetLabels);
      return typeof column === "string" || (column.label !== title && sites.some(({ labels }) => title in labels));
    });
    const note = `these columns are labels with exactly their names, as in 0.2.0: ${changed.join(", ")}; to change that, edit ${list}`;
    return { sites, notes: changed.length === 0 ? [] : [note] };
  } catch (error) {
    if (error instanceof AppError) return null;
    throw error;
  }
}

/** Reads a list that a person names, with the labels and variables that the fleet has now. */
export async function readFleetList(repository: string, text: string, file: string): Promise<ListedSite[]> {
  return readSiteList(text, file, await readFleetLabels(repository), await readDeclaredVariables(repository));
}

/** Returns the names of the batches in this checkout. */
export async function listJoinBatches(repository: string): Promise<string[]> {
  return (await listFolder(join(repository, FOLDER))).flatMap((file) => /^([^.]+)\.csv$/.exec(file)?.[1] ?? []);
}

/** Returns the sites of all batches in this checkout. Some of them may have no record yet. */
export async function sitesOfBatches(repository: string): Promise<string[]> {
  const read = async (name: string): Promise<readonly ListedSite[]> => (await readJoinBatch(repository, name)).sites;
  const lists = (await listJoinBatches(repository)).map((name) => new ErrorList().attempt(() => read(name), []));
  return (await Promise.all(lists)).flat().map(({ site }) => site);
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
  return `# For new sites of the fleet ${fleet}, until ${until}. Keep this file secret.\n${yamlText(file)}`;
}

function listPath(name: string): string {
  return `${FOLDER}/${name}.csv`;
}

function labelsPath(name: string): string {
  return `${FOLDER}/${name}.labels`;
}

function sharedPath(name: string): string {
  return `${FOLDER}/${name}.yaml`;
}

function folderPath(name: string): string {
  return `${FOLDER}/${name}`;
}
