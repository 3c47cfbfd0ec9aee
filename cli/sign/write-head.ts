import { join } from "node:path";
import { canonicalJson, equalJson, parseCanonicalJson } from "../../shared/contract/documents/canonical-json.ts";
import { type FleetHead, fleetHead, HEAD_MAX_BYTES } from "../../shared/contract/documents/fleet-head.ts";
import { compareVersionOrder, type VersionOrder } from "../../shared/contract/documents/schema-types.ts";
import { validate } from "../../shared/contract/documents/validate.ts";
import { AppError, formatError } from "../../shared/errors.ts";
import type { Journal } from "../../shared/ports.ts";
import { verifyManifest } from "../../shared/verify/bundle.ts";
import { verifyFleetHead } from "../../shared/verify/fleet-head.ts";
import type { TrustedRoot } from "../../shared/verify/root.ts";
import { withDetails } from "../error-details.ts";
import { listBundles, readHistory, readSignedManifest, versionOrder } from "../git/bundle-history.ts";
import { branchHead, findBlobs, type Repository } from "../git/repository.ts";
import { CHECKOUT_AND_MAIN, highestNumber, TRUST_BRANCH } from "./newer-in-history.ts";
import { readBytesOrNull, writeUnsigned } from "./signed-files.ts";

export interface WrittenHead {
  file: string;
  head: FleetHead;
  /** Lists the newer published versions that are not valid, with the reason. */
  leftOut: string[];
}

/**
 * Writes `head.json` with the newest valid version of each bundle, as of the last fetch. A head of
 * the same UTC day with the same content is left unchanged, so that a second signer signs the same
 * bytes. The number continues from the highest one in the work tree, at origin or in the history,
 * so that a scheduled job can run this in a fresh checkout.
 */
export async function writeHead(
  repository: Repository,
  root: TrustedRoot,
  createdAt: string,
  journal: Journal,
): Promise<WrittenHead> {
  const file = join(repository.folder, "head.json");
  const heads = [await readLocalHead(file), await readPublishedHead(repository)].filter((head) => head !== null);
  const [previous] = heads.toSorted((a, b) => b.number - a.number);
  const highest = await highestNumber(repository.folder, root, previous?.number ?? 0, {
    prefix: "head.json",
    branches: [[...CHECKOUT_AND_MAIN, TRUST_BRANCH]],
    verify: (document) => verifyFleetHead(document, root, null),
  });
  const leftOut: string[] = [];
  const newest: Record<string, VersionOrder> = {};
  for (const name of await listBundles(repository)) {
    const pair = await newestValid(repository, name, root, leftOut);
    if (pair !== null) newest[name] = pair;
  }
  const { fleet, number: rootNumber } = root.document;
  const next: FleetHead = { fleet, number: highest + 1, createdAt, root: rootNumber, newest };
  const isCurrent =
    previous?.number === highest &&
    previous.createdAt.slice(0, 10) === createdAt.slice(0, 10) &&
    equalJson(previous, next, ["number", "createdAt"]);
  const head = isCurrent ? previous : next;
  await writeUnsigned(file, canonicalJson(validate(fleetHead, head, file)), journal);
  return { file, head, leftOut };
}

async function readLocalHead(file: string): Promise<FleetHead | null> {
  const body = await readBytesOrNull(file);
  return body === null ? null : parseHead(body, file, "restore it with `git checkout`, or delete it");
}

async function readPublishedHead(repository: Repository): Promise<FleetHead | null> {
  const trust = await branchHead(repository, "trust");
  const [body = null] = trust === null ? [] : await findBlobs(repository.folder, [`${trust}:head.json`]);
  return body === null ? null : parseHead(body, "trust head.json", "correct the file on the branch `trust` of origin");
}

function parseHead(body: Uint8Array, where: string, fix: string): FleetHead {
  try {
    return validate(fleetHead, parseCanonicalJson(body, where, HEAD_MAX_BYTES), where);
  } catch (error) {
    const reason = error instanceof Error ? error.message : "";
    throw withDetails(error, { message: `cannot read the number of the last head: ${reason}`, where, fix });
  }
}

/** Anyone who can push can publish any number, so only valid manifests count. */
async function newestValid(
  repository: Repository,
  name: string,
  root: TrustedRoot,
  leftOut: string[],
): Promise<VersionOrder | null> {
  const { versions } = await readHistory(repository, name);
  const sorted = versions.toSorted((a, b) => compareVersionOrder(versionOrder(b.manifest), versionOrder(a.manifest)));
  for (const { commit, manifest } of sorted) {
    try {
      verifyManifest(await readSignedManifest(repository.folder, commit), name, root);
      return versionOrder(manifest);
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      leftOut.push(`${name}@${manifest.version}: ${formatError(error)}`);
    }
  }
  return null;
}
