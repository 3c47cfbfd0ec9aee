import { join } from "node:path";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { AppError } from "../../shared/errors.ts";
import type { SignedDocument } from "../../shared/ports.ts";
import { type TrustedRoot, verifyNextRoot, verifyPinnedRoot } from "../../shared/verify/root.ts";
import { readSignedDocument } from "./signed-files.ts";

/** The valid roots of a fleet repository. */
export interface RootChain {
  /** `root/1.json` and its successors. */
  documents: SignedDocument[];
  /** The same roots, verified. */
  chain: TrustedRoot[];
  newest: TrustedRoot;
  /** Why the root after the newest is not valid; undefined if there is none. */
  pending: AppError | undefined;
}

/** Trusts `root/1.json` as it is: the operator's own checkout has no other source of trust. */
export async function readRootChain(folder: string): Promise<RootChain> {
  const first = await readSignedDocument(join(folder, "root", "1.json"));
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
    const next = await readSignedDocument(join(folder, "root", `${documents.length + 1}.json`));
    if (next === null) return { documents, chain, newest, pending: undefined };
    try {
      newest = verifyNextRoot(newest, next);
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      return { documents, chain, newest, pending: error };
    }
    documents.push(next);
    chain.push(newest);
  }
}
