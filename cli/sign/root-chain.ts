import { join } from "node:path";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { AppError } from "../../shared/errors.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import type { SignedDocument } from "../../shared/ports.ts";
import { type TrustedRoot, verifyNextRoot, verifyPinnedRoot } from "../../shared/verify/root.ts";
import { remembered } from "../git/git-session.ts";
import { readSignedDocument } from "./signed-files.ts";

/** Holds the valid roots of a fleet repository. */
export interface RootChain {
  /** These are `root/1.json` and its successors. */
  documents: SignedDocument[];
  /** These are the same roots after verification. */
  chain: TrustedRoot[];
  newest: TrustedRoot;
  /** Says why the root after the newest is not valid. It is undefined if there is no such root. */
  pending: AppError | undefined;
}

/**
 * Trusts `root/1.json` as it is, because the operator's own checkout has no other source of trust.
 */
export async function readRootChain(folder: string): Promise<RootChain> {
  const names = await listFolder(join(folder, "root"));
  const first = await readSignedDocument(join(folder, "root", "1.json"), names);
  if (first === null) {
    throw new AppError("config", "the fleet repository has no root", {
      where: "root/1.json",
      fix: "create it with `skerry root init --from root.yaml`, and sign it with `skerry root sign`",
    });
  }
  const documents = [first];
  let newest = verifyPinnedRoot(first, sha256Hex(first.body));
  const chain = [newest];
  for (;;) {
    const next = await readSignedDocument(join(folder, "root", `${documents.length + 1}.json`), names);
    if (next === null) return { documents, chain, newest, pending: undefined };
    try {
      newest = await verifyNextOnce(newest, next);
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      return { documents, chain, newest, pending: error };
    }
    documents.push(next);
    chain.push(newest);
  }
}

/** A command reads the chain many times, and a fleet gets more roots each year. */
function verifyNextOnce(previous: TrustedRoot, next: SignedDocument): Promise<TrustedRoot> {
  const question = ["root", previous.digest, sha256Hex(next.body), JSON.stringify([...next.signatures])];
  return remembered(question, async () => verifyNextRoot(previous, next));
}
