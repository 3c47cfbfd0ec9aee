import { AppError } from "../../shared/errors.ts";
import type { CliContext } from "../context.ts";
import { readNewestRoots } from "../sign/lost-documents.ts";
import { type Checkout, type CheckoutOptions, openCheckout } from "./checkout.ts";
import { OwnKeys } from "./own-keys.ts";
import { requirePinnedRoot } from "./pinned-root.ts";

/** Holds what a command needs in order to sign, commit, publish and push. */
export interface SigningContext {
  context: CliContext;
  checkout: Checkout;
  keys: OwnKeys;
  dryRun: boolean;
  /** With `versions`, the caller publishes roots and site records itself. */
  publishes: "all" | "versions" | "nothing";
}

export interface CommitOptions extends CheckoutOptions {
  key?: string[];
  secondKey?: string;
}

export async function openSigningContext(context: CliContext, options: CommitOptions): Promise<SigningContext> {
  if (options.publish === false && options.branch === undefined) {
    throw new AppError("usage", "--no-publish needs a branch for review", { fix: "add --branch NAME" });
  }
  const keys = new OwnKeys(context, options.key, options.secondKey);
  const dryRun = options.dryRun === true;
  const checkout = await openCheckout(context, options);
  await requirePinnedRoot(checkout.repository.folder, dryRun);
  // A dry run may be behind origin, as on a branch that waits for its review.
  if (!dryRun) await readNewestRoots(checkout.repository.folder);
  return { context, keys, checkout, dryRun, publishes: options.publish === false ? "nothing" : "all" };
}

/** `branches` are the branches that the command has published. */
export function warnOfEarlyDocuments({ context, checkout }: SigningContext, branches: readonly string[]): void {
  if (checkout.review === undefined || branches.every((branch) => branch.startsWith("bundles/"))) return;
  context.printNotes("warning", [
    `the signed roots and site records are in effect now, even if ${checkout.review} is never merged; with --no-publish, \`skerry apply\` publishes them after the merge`,
  ]);
}
