import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { AppError } from "../../shared/errors.ts";
import type { Journal } from "../../shared/ports.ts";
import type { TrustedRoot } from "../../shared/verify/root.ts";
import type { StagedBundle } from "../build/staged-bundle.ts";
import { allVersions, readSignedHistory, type SignedHistory } from "../git/bundle-history.ts";
import { fetchOrigin, type Repository } from "../git/repository.ts";
import { writeReservation } from "../git/reserved-versions.ts";
import { refuseTaken } from "./bundle-branch.ts";
import { push } from "./publish-to-git.ts";

export function isAtOrigin(history: SignedHistory, { document }: StagedBundle): boolean {
  const digest = sha256Hex(document.body);
  return allVersions(history).some((entry) => entry.digest === digest);
}

/**
 * Reserves the number of a version that goes only to a folder, because a site that has seen one of
 * two versions with the same number would refuse the other. A USB drive is often written without a
 * network, so a failure to reach origin is only a warning. Throws `equivocation` and `busy`.
 */
export async function reserveNumber(
  repository: Repository,
  chain: readonly TrustedRoot[],
  staged: StagedBundle,
  journal: Journal,
): Promise<string[]> {
  const { name, version } = staged.manifest;
  const warnings: string[] = [];
  const warn = (error: unknown): void => {
    if (!(error instanceof AppError) || error.code === "busy") throw error;
    warnings.push(
      `only this clone knows the number of ${name}@${version}: ${error.message}; run this command again when you can push to origin, before another clone builds ${name}`,
    );
  };
  const hasOrigin = repository.origin !== "";
  if (hasOrigin) await fetchOrigin(repository).catch(warn);
  const { signed } = await readSignedHistory(repository, name, chain);
  refuseTaken([...allVersions(signed), ...signed.reserved], staged);
  const update = await writeReservation(repository, staged, journal);
  if (update === null || !hasOrigin) return [];
  if (warnings.length === 0) await push(repository, [update], journal).catch(warn);
  return warnings;
}
