/**
 * This file says what stops working with the next root, and how to fix it. People read these
 * warnings before they sign.
 */
import { join } from "node:path";
import { parseDocument } from "yaml";
import type { RootDocument } from "../../shared/contract/documents/root.ts";
import { AppError, formatError } from "../../shared/errors.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import { verifyManifest } from "../../shared/verify/bundle.ts";
import type { TrustedRoot } from "../../shared/verify/root.ts";
import { verifySiteRecord } from "../../shared/verify/site-record.ts";
import type { Harm } from "../build/harms.ts";
import type { CliContext } from "../context.ts";
import { readHistory, readSignedManifest } from "../git/bundle-history.ts";
import { openRepository } from "../git/repository.ts";
import { HubClient } from "../hub-client.ts";
import type { RootChain } from "../sign/root-chain.ts";
import { readSignedDocument, readText } from "../sign/signed-files.ts";
import { readSiteRecords } from "../sign/write-site-records.ts";
import { querySites } from "./site-query.ts";

/** `next` is not signed yet. */
export async function rootWarnings(context: CliContext, roots: RootChain, next: TrustedRoot): Promise<string[]> {
  const folder = context.repo();
  const sites = await activeSites(folder);
  return [
    // Anyone who can push can damage a branch, and that must not stop a change of keys.
    ...(await endedVersions(folder, roots.newest, next).catch((error: unknown) => [
      `the deployed versions cannot be checked: ${formatError(error)}`,
    ])),
    ...(await endedRecords(folder, roots.newest, next, sites)),
  ];
}

/** No later root can undo these harms. `roots` ends with the root before `next`. */
export async function rootHarms(context: CliContext, roots: RootChain, next: RootDocument): Promise<Harm[]> {
  return [...returningKeys(roots, next), ...(await lostAddresses(context, roots, next))];
}

async function activeSites(folder: string): Promise<string[]> {
  return (await readSiteRecords(folder)).flatMap(({ id, retired }) => (retired === true ? [] : id));
}

/** The draft is not signed, so anyone who can push can put a stolen key back into it. */
function returningKeys({ chain, newest }: RootChain, next: RootDocument): Harm[] {
  return Object.entries(next.keys).flatMap(([name, line]) => {
    const last = chain.findLast(({ document }) => Object.values(document.keys).includes(line));
    if (last === undefined || last === newest) return [];
    return {
      kind: "returning-key",
      subject: name,
      message: `root ${last.document.number + 1} removed the key ${name}, and this root brings it back`,
      fix: "if the key was stolen, correct the draft",
    };
  });
}

/** Returns true if a site with the root `known` can find one of the hubs in `next`. */
export function sharesHub(known: RootDocument, next: RootDocument): boolean {
  return known.hubs.some(({ url }) => hasHub(next, url));
}

function hasHub({ hubs }: RootDocument, url: string): boolean {
  return hubs.some((hub) => hub.url.toLowerCase() === url.toLowerCase());
}

async function lostAddresses(context: CliContext, { chain, newest }: RootChain, next: RootDocument): Promise<Harm[]> {
  const gone = newest.document.hubs.flatMap(({ url }) => (hasHub(next, url) ? [] : url)).join(", ");
  const blind = chain.flatMap(({ document }) => (sharesHub(document, next) ? [] : document.number));
  const sites = gone === "" || blind.length === 0 ? [] : await activeSites(context.repo());
  if (sites.length === 0) return [];
  const reported = await reportedRoots(context);
  // A site that has not reported may have any root.
  const stranded = sites.filter((site) => {
    const number = reported.get(site);
    return number === undefined || blind.includes(number);
  });
  if (stranded.length === 0) return [];
  const know = stranded.every((site) => reported.has(site)) ? "know" : "may know";
  const advice = blind.includes(newest.document.number)
    ? "first publish a root with the old and the new address"
    : `keep the old address open until they have root ${newest.document.number}`;
  return [
    {
      kind: "lost-address",
      subject: `root-${next.number}`,
      message: `root ${next.number} drops ${gone}, and these sites ${know} no other address: ${stranded.join(" ")}`,
      fix: `${advice}; a site that misses it needs \`skerry-agent install --join\` with a new join file`,
    },
  ];
}

/** Returns the number of each site's root. The map is empty if the hub cannot be asked. */
async function reportedRoots(context: CliContext): Promise<ReadonlyMap<string, number>> {
  const hub = new HubClient(context, {});
  try {
    const sites = (await hub.isInUse()) ? await querySites(hub, {}) : [];
    return new Map(sites.flatMap(({ id, root }) => (root === undefined ? [] : [[id, root]])));
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    context.printNotes("warning", [`the hub does not say which root each site has: ${error.message}`]);
    return new Map();
  } finally {
    await hub.close();
  }
}

/** Checks the versions that rollout files name, as they were published at the last fetch. */
async function endedVersions(folder: string, current: TrustedRoot, next: TrustedRoot): Promise<string[]> {
  const files = (await listFolder(join(folder, "rollouts"))).filter((name) => name.endsWith(".yaml"));
  const repository = files.length === 0 ? null : await openRepository(folder).catch(() => null);
  if (repository === null) return [];
  const ended = new Set<string>();
  for (const file of files) {
    const rollout = parseDocument(await readText(join(folder, "rollouts", file)), { schema: "failsafe" });
    const [name, version] = [String(rollout.get("bundle")), String(rollout.get("version"))];
    const { versions } = await readHistory(repository, name);
    const published = versions.find(({ manifest }) => manifest.version === version);
    if (published === undefined) continue;
    const document = await readSignedManifest(folder, published.commit);
    if (ends((root) => verifyManifest(document, name, root), current, next)) ended.add(`${name} ${version}`);
  }
  if (ended.size === 0) return [];
  return [
    `root ${next.document.number} ends the deployed versions ${[...ended].join(", ")}: sites keep them, but no site can get them or roll back to them`,
    "publish the root, then run `skerry release --all` before any other release: it signs the same content again",
  ];
}

async function endedRecords(
  folder: string,
  current: TrustedRoot,
  next: TrustedRoot,
  sites: readonly string[],
): Promise<string[]> {
  const { keys, threshold } = current.document.roles.site;
  const after = next.document.roles.site;
  const stays = (name: string) =>
    after.keys.some((other) => next.keys.get(other)?.spki === current.keys.get(name)?.spki);
  if (keys.every(stays) && after.threshold <= threshold) return [];
  const names = await listFolder(join(folder, "sites"));
  const ended: string[] = [];
  for (const site of sites) {
    const document = await readSignedDocument(join(folder, "sites", `${site}.json`), names);
    if (document !== null && ends((root) => verifySiteRecord(document, site, root), current, next)) ended.push(site);
  }
  if (ended.length === 0) return [];
  return [
    `root ${next.document.number} does not accept the records of these sites, so they get no new versions: ${ended.join(" ")}`,
    "first publish a root with the old and the new key, and sign the records with `skerry site sign`",
  ];
}

function ends(verify: (root: TrustedRoot) => unknown, current: TrustedRoot, next: TrustedRoot): boolean {
  const isValid = (root: TrustedRoot): boolean => {
    try {
      verify(root);
      return true;
    } catch (error) {
      if (error instanceof AppError) return false;
      throw error;
    }
  };
  return isValid(current) && !isValid(next);
}
