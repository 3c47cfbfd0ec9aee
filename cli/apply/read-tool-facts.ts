/** This file runs the policies, cosign and the other tools that judge the sources of a version. */

import type { RootDocument } from "../../shared/contract/documents/root.ts";
import { type BuiltBundle, tryBuild } from "../build/build-bundle.ts";
import { lineEndingWarnings } from "../build/checks/work-tree.ts";
import { ErrorList } from "../build/error-list.ts";
import type { Draft } from "../checkout/draft.ts";
import type { SigningContext } from "../checkout/signing-context.ts";
import type { CheckFacts, OtherBundle } from "../checks/check-facts.ts";
import { type Findings, mergeFindings } from "../checks/findings.ts";
import { sharedVariables } from "../checks/moves/check-moves.ts";
import { sitesWithoutSecrets } from "../checks/site-values.ts";
import type { VersionToCheck } from "../checks/version-to-check.ts";
import { verifyImageSignatures } from "../features/images/verify-signatures.ts";
import { judgeByPolicies } from "../features/policies/enforce-policies.ts";
import { differentValues } from "../features/secrets/different-values.ts";
import { readValuesFile } from "../features/secrets/read-values-file.ts";
import { selects } from "../features/secrets/values-file.ts";
import { readSignedHistory } from "../git/bundle-history.ts";
import type { Repository } from "../git/repository.ts";
import type { RootChain } from "../sign/root-chain.ts";
import { orNull } from "./read-other-bundles.ts";

interface Sources {
  draft: Draft | null;
  root: RootDocument;
  otherBundles: readonly OtherBundle[];
}

export async function readToolFacts(
  signing: SigningContext,
  roots: RootChain,
  version: VersionToCheck,
  { draft, root, otherBundles }: Sources,
): Promise<Pick<CheckFacts, "ofTools" | "releasedWarnings">> {
  const { folder, baseline, isPublished } = version;
  const found: Findings[] = [];
  for (const variables of sharedVariables(version, otherBundles)) found.push(await differentValues(signing, variables));
  if (folder === null || draft === null) return { ofTools: mergeFindings(found), releasedWarnings: [] };
  const judged = await judgeContent(signing, draft, folder.built);
  found.push(judged);
  if (!isPublished) found.push({ warnings: await lineEndingWarnings(draft, baseline.named?.manifest.source.commit) });
  // Only a plan sets the known warnings apart, because that costs a second build.
  const needsReleased = signing.dryRun && folder.built.warnings.length + judged.warnings.length > 0;
  const released = needsReleased ? await orNull(() => warningsOfReleased(signing, roots, version, draft, root)) : null;
  return { ofTools: mergeFindings(found), releasedWarnings: released ?? [] };
}

async function judgeContent(
  { context, checkout }: SigningContext,
  draft: Draft,
  built: BuiltBundle,
): Promise<Required<Findings>> {
  const errors = new ErrorList();
  const ofPolicies = await errors.attempt(async (): Promise<Findings> => {
    const { notes, unused, warnings, faults } = await judgeByPolicies(context, checkout.repository, built);
    errors.add(faults);
    return { notes: [...unused.map((text) => `unused: ${text}`), ...notes], warnings };
  }, {});
  const verify = (): Promise<Findings> => verifyImageSignatures(context, draft, built.manifest);
  const ofCosign = errors.sorted().length > 0 ? {} : await errors.attempt(verify, {});
  return mergeFindings([ofPolicies, ofCosign, { errors: errors.sorted() }]);
}

/** If the released version cannot be built any more, all warnings count as new. */
async function warningsOfReleased(
  { context, checkout: { repository } }: SigningContext,
  roots: RootChain,
  { after, baseline: { named } }: VersionToCheck,
  draft: Draft,
  root: RootDocument,
): Promise<string[]> {
  if (named === null) return [];
  const { commit, path } = named.manifest.source;
  const sources = { folder: draft.folder, treeish: commit, path };
  const history = async (name: string) => (await readSignedHistory(repository, name, roots.chain)).signed;
  const { built } = await tryBuild(repository, sources, root, history, after.manifest.version);
  if (built === null) return [];
  return [...built.warnings, ...(await judgeByPolicies(context, repository, built)).warnings];
}

/** One pull request may add a secret variable and its value, which `skerry apply` then seals. */
export async function readUnsealed(
  { folder }: Repository,
  roots: RootChain,
  version: VersionToCheck,
): Promise<CheckFacts["unsealed"]> {
  const sites = sitesWithoutSecrets(version);
  const file = sites.length === 0 ? null : await orNull(() => readValuesFile(folder, roots));
  if (file === null) return new Map();
  const { name: own } = version.after.manifest;
  return new Map(
    sites.map((site) => [
      site.id,
      file.entries.filter((entry) => entry.bundle === own && selects(entry, site)).map(({ name }) => name),
    ]),
  );
}
