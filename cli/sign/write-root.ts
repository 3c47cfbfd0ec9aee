import { dirname, join, resolve } from "node:path";
import * as z from "zod/mini";
import { canonicalJson } from "../../shared/contract/documents/canonical-json.ts";
import { type RootDocument, rootDocument } from "../../shared/contract/documents/root.ts";
import { formatPublicKey } from "../../shared/crypto/ssh-public-key.ts";
import { parsePublicKeyFile } from "../../shared/crypto/ssh-public-key-file.ts";
import { AppError } from "../../shared/errors.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import { certificatesIn } from "../../shared/http/pinned-certificate.ts";
import type { Journal } from "../../shared/ports.ts";
import { parseRoot } from "../../shared/verify/root.ts";
import { readYamlWithLines } from "../../shared/yaml/read-yaml.ts";
import { withDetails } from "../error-details.ts";
import { readNewestRoots } from "./lost-documents.ts";
import { readText, readTextOrEmpty, writeJournaled, writeUnsigned } from "./signed-files.ts";

const { fleet, roles, head, hubs, rights, bundles } = rootDocument.shape;
/** `root.yaml` is a root without number and date. It names public keys and CAs by their files. */
export const rootDraft = z.strictObject({
  fleet,
  keys: z.record(z.string(), z.string()),
  roles,
  head,
  hubs,
  rights,
  bundles,
});

/** Writes the next `root/<n>.json` from a draft and returns its path. */
export async function writeRoot(
  repository: string,
  options: { from: string; first: boolean; createdAt: string },
  journal: Journal,
): Promise<string> {
  const { from, first, createdAt } = options;
  const { value: draft, where } = readYamlWithLines(await readText(from), from, rootDraft);
  const readRelative = (file: string) => readText(resolve(dirname(from), file));
  const keys: Record<string, string> = {};
  for (const [name, file] of Object.entries(draft.keys)) {
    try {
      keys[name] = formatPublicKey(parsePublicKeyFile(await readRelative(file)));
    } catch (error) {
      const reason = error instanceof Error ? error.message : "";
      throw withDetails(error, { message: `${file}: ${reason}`, where: where(`/keys/${name}`) });
    }
  }
  const number = first ? await firstNumber(repository) : await nextNumber(repository, draft.fleet);
  const document: RootDocument = {
    ...draft,
    number,
    createdAt,
    keys,
    hubs: await Promise.all(
      draft.hubs.map(async ({ url, ca }, index) => {
        return { url, ca: ca && onlyCertificates(await readRelative(ca), ca, where(`/hubs/${index}/ca`)) };
      }),
    ),
  };
  const content = canonicalJson(document);
  try {
    parseRoot({ body: Buffer.from(content), signatures: new Map() });
  } catch (error) {
    // The error has a location in the root, such as `root/2.json /roles/site`. The draft has the
    // same YAML keys, so the pointer also locates the error there.
    const [, pointer] = error instanceof AppError ? (/ (\/.*)$/.exec(error.where ?? "") ?? []) : [];
    throw pointer === undefined ? error : withDetails(error, { where: where(pointer) });
  }
  if (first) await writeGitAttributes(repository, journal);
  const file = join(repository, "root", `${number}.json`);
  await writeUnsigned(file, content, journal);
  return file;
}

/**
 * Keeps only the certificates, because a server's PEM file often has its private key too, and a
 * root is public.
 */
function onlyCertificates(pem: string, file: string, where: string): string {
  let certificates: string[];
  try {
    certificates = certificatesIn(pem).map(String);
  } catch (cause) {
    throw new AppError("malformed", `${file}: ${cause instanceof Error ? cause.message : ""}`, { where, cause });
  }
  if (certificates.length > 0) return certificates.join("");
  throw new AppError("malformed", `${file} has no certificate`, {
    where,
    fix: "name a PEM file with `-----BEGIN CERTIFICATE-----`",
  });
}

async function firstNumber(repository: string): Promise<number> {
  if ((await listFolder(join(repository, "root"))).length === 0) return 1;
  throw new AppError("usage", "the fleet already has a root", {
    where: "root/",
    fix: "create the next one with `skerry root rotate --from root.yaml`",
  });
}

async function nextNumber(repository: string, fleet: string): Promise<number> {
  const { newest } = await readNewestRoots(repository);
  if (newest.document.fleet === fleet) return newest.document.number + 1;
  throw new AppError("fleet", `the draft must keep the fleet name ${newest.document.fleet}`, { where: "root/" });
}

/**
 * Git must not convert the line endings of these files, because signatures and hashes cover the
 * exact bytes.
 */
const ATTRIBUTES = ["root/*", "sites/*", "head.json*", "rollouts/*"].map((pattern) => `${pattern} -text`);

/** Adds the missing lines to `.gitattributes`. */
async function writeGitAttributes(repository: string, journal: Journal): Promise<void> {
  const file = join(repository, ".gitattributes");
  const present = await readTextOrEmpty(file);
  const missing = ATTRIBUTES.filter((line) => !present.split(/\r?\n/).includes(line));
  if (missing.length === 0) return;
  const separator = present === "" || present.endsWith("\n") ? "" : "\n";
  await writeJournaled(file, `${present}${separator}${missing.join("\n")}\n`, journal);
}
