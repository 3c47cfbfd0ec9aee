import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { AppError } from "../../shared/errors.ts";
import type { SignedDocument } from "../../shared/ports.ts";
import { parseWaitingFile, waitingPath } from "../../shared/promotion/waiting-file.ts";
import { signedDocuments } from "../../shared/repository/document-files.ts";
import { openRolloutFile } from "../../shared/repository/open-rollout-file.ts";
import { type AuthorizedContent, verifyRolloutAuthorization } from "../../shared/verify/rollout-authorization.ts";
import type { TrustedRoot } from "../../shared/verify/root.ts";
import type { FileCommit, RolloutFile } from "./repository-state.ts";

/** The length is limited because runs have names like `<rollout>-12`, which must be DNS labels. */
const NAME = /^[a-z0-9](?:[a-z0-9-]{0,50}[a-z0-9])?$/;

/**
 * Returns the rollout files by name. If the root has the role `move`, each file needs a signed
 * `<name>.move.json`.
 */
export function readRolloutFiles(
  files: readonly { path: string; bytes: Uint8Array }[],
  commit: string,
  root: TrustedRoot,
  lastCommits: ReadonlyMap<string, FileCommit> = new Map(),
): Map<string, RolloutFile> {
  const rollouts = new Map<string, RolloutFile>();
  const authorizations = root.document.roles.move === undefined ? null : signedDocuments(files);
  for (const { path, bytes } of files) {
    const name = /^rollouts\/([^/]+)\.ya?ml$/.exec(path)?.[1];
    if (name === undefined) continue;
    const context = { commit, author: lastCommits.get(path) ?? null, root, authorizations };
    const file = readRolloutFile(name, path, bytes, context);
    const list = files.find((each) => each.path === waitingPath(name));
    const waiting = list && parseWaitingFile(Buffer.from(list.bytes).toString());
    if (waiting) file.waiting = waiting;
    // A refused `pos.yml` must not hide `pos.yaml`.
    rollouts.set(path.endsWith(".yml") ? `${name}.yml` : name, file);
  }
  return rollouts;
}

interface FileContext {
  commit: string;
  author: FileCommit | null;
  root: TrustedRoot;
  /** The authorizations by path, or null if the root requires none. */
  authorizations: ReadonlyMap<string, SignedDocument> | null;
}

function readRolloutFile(name: string, path: string, bytes: Uint8Array, context: FileContext): RolloutFile {
  const { author, root, authorizations } = context;
  const file = { commit: author?.commit ?? context.commit, author, sha256: sha256Hex(bytes) };
  let move: AuthorizedContent | null = null;
  try {
    refuseName(name, path);
    if (authorizations !== null)
      move = verifyRolloutAuthorization(findAuthorization(name, authorizations), name, file.sha256, root);
    return { ...file, move, kind: "read", ...openRolloutFile(bytes, path) };
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return { ...file, move, kind: "refused", error };
  }
}

function findAuthorization(name: string, documents: ReadonlyMap<string, SignedDocument>): SignedDocument {
  const path = `rollouts/${name}.move.json`;
  const authorization = documents.get(path);
  if (authorization !== undefined) return authorization;
  throw new AppError("threshold", `the root requires a signature for rollouts/${name}.yaml, and there is none`, {
    where: path,
    fix: `sign it: \`skerry rollout sign ${name} --key FILE\`, and commit both files`,
  });
}

function refuseName(name: string, path: string): void {
  if (path.endsWith(".yml")) {
    throw new AppError("schema", "the name of a rollout file must end in .yaml", {
      where: path,
      fix: `rename it to rollouts/${name}.yaml`,
    });
  }
  if (NAME.test(name)) return;
  throw new AppError("schema", "the file name is not valid for a rollout", {
    where: path,
    fix: "use at most 52 lower-case letters, digits and hyphens",
  });
}
