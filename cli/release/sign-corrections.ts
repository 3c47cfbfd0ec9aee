import type { SigningContext } from "../checkout/signing-context.ts";
import type { VersionToCheck } from "../checks/version-to-check.ts";
import {
  nameSites,
  publishRecords,
  type RecordChange,
  readSignedSites,
  requireNoDraftEdits,
} from "../records/change-records.ts";
import type { RootChain } from "../sign/root-chain.ts";
import { correctedValues } from "./checks/refused-values.ts";

/** Shows and returns the new site records without which their sites would refuse the version. */
export async function planCorrections(
  signing: SigningContext,
  roots: RootChain,
  version: VersionToCheck,
): Promise<RecordChange[]> {
  const { name: bundle } = version.after.manifest;
  const corrected = await correctedValues(signing.checkout.repository.folder, version);
  if (corrected.size === 0) return [];
  const changes = (await readSignedSites(signing, roots.newest, corrected.keys())).map((site) => {
    const { record } = site;
    const { [bundle]: _, ...others } = record.values ?? {};
    const own = corrected.get(record.id) ?? {};
    signing.context.print(`sign the values of ${bundle} in sites/${record.id}.yaml: ${JSON.stringify(own)}`);
    const values = Object.keys(own).length === 0 ? others : { ...others, [bundle]: own };
    return { ...site, next: { ...record, values } };
  });
  await requireNoDraftEdits(signing, changes);
  return changes;
}

export async function signCorrections(
  signing: SigningContext,
  changes: readonly RecordChange[],
  command: string,
): Promise<void> {
  if (changes.length > 0) await publishRecords(signing, changes, `Sign the records of ${nameSites(changes)}`, command);
}
