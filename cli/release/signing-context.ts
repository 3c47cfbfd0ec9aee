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
}

export interface CommitOptions extends CheckoutOptions {
  key?: string[];
  secondKey?: string;
}

export async function openSigningContext(context: CliContext, options: CommitOptions): Promise<SigningContext> {
  const keys = new OwnKeys(context, options.key, options.secondKey);
  const dryRun = options.dryRun === true;
  const checkout = await openCheckout(context, options);
  await requirePinnedRoot(checkout.repository.folder, dryRun);
  // A dry run may be behind origin, as on a branch that waits for its review.
  if (!dryRun) await readNewestRoots(checkout.repository.folder);
  return { context, keys, checkout, dryRun };
}
