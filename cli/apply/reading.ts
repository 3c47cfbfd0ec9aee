/** The files that read a fleet for the planner, and those that execute its plan, share these. */

import { ErrorList } from "../build/error-list.ts";
import type { SigningContext } from "../checkout/signing-context.ts";
import type { HubClient } from "../hub-client.ts";
import { findVersion, readSigners } from "../inspect/versions.ts";
import type { BundleState, FleetFiles, PlanRequest } from "../plan/fleet-state.ts";
import type { KeyOfRole } from "../plan/needed-keys.ts";
import type { PlanWriter } from "../plan/plan.ts";
import { findPublished } from "../plan/versions/tracked-rollout.ts";
import type { RootChain } from "../sign/root-chain.ts";

export interface Job {
  signing: SigningContext;
  roots: RootChain;
  client: HubClient;
  /** Collects what goes wrong outside the planner. */
  log: PlanWriter;
}

export interface Reading extends Job {
  request: PlanRequest;
  /** This is the commit of `main` from which the checkout has branched off. */
  base: string;
  /** These files of the work tree differ from `base`. */
  changed: ReadonlySet<string>;
}

/** Logs the errors of `work` and returns null, so that one broken file holds up nothing else. */
export async function attempt<T>(
  { log }: Pick<Job, "log">,
  paths: readonly string[],
  work: () => T | Promise<T>,
): Promise<T | null> {
  const errors = new ErrorList();
  const result = await errors.attempt<T | null>(work, null);
  if (result === null) log.refuse(paths, errors.sorted());
  return result;
}

/** Returns the bundles with the content of further versions. */
export async function withContents(
  { signing, roots }: Job,
  { bundles }: Pick<FleetFiles, "bundles">,
  versionsOf: (bundle: string) => readonly string[],
): Promise<Map<string, BundleState>> {
  const read = new Map<string, BundleState>();
  for (const [name, bundle] of bundles) {
    const [contents, stillSigned] = [new Map(bundle.contents), new Set(bundle.stillSigned)];
    for (const version of versionsOf(name)) {
      if (contents.has(version) || findPublished(bundle.history, version) === undefined) continue;
      const content = await findVersion(signing.checkout.repository, name, version);
      const { keys, threshold } = readSigners(content, roots.newest);
      contents.set(version, content);
      if (keys.length >= threshold) stillSigned.add(version);
    }
    read.set(name, { ...bundle, contents, stillSigned });
  }
  return read;
}

/** Names those of the keys that this command can sign with. */
export async function heldAmong(job: Job, needed: readonly KeyOfRole[]): Promise<Set<string>> {
  const root = job.roots.newest.document;
  const held = new Set<string>();
  for (const { name, role, inTurn } of needed) {
    const files = await attempt(job, [], () => job.signing.keys.filesFor({ root, role }));
    if (files !== null && files.length >= (inTurn ? 1 : role.threshold)) held.add(name);
  }
  return held;
}
