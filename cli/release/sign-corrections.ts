import type { SigningContext } from "../checkout/signing-context.ts";
import {
  nameSites,
  publishRecords,
  type RecordChange,
  readSignedSites,
  requireNoDraftEdits,
} from "../records/change-records.ts";
import type { RootChain } from "../sign/root-chain.ts";
import { correctedValues } from "./checks/refused-values.ts";
import type { ReleasePlan } from "./plan-release.ts";

/** Shows and returns the new site records without which their sites would refuse the version. */
export async function planCorrections(
  signing: SigningContext,
  roots: RootChain,
  plan: ReleasePlan,
): Promise<RecordChange[]> {
  const corrected = await correctedValues(plan);
  if (corrected.size === 0) return [];
  const changes = (await readSignedSites(signing, roots.newest, corrected.keys())).map((site) => {
    const { record } = site;
    const { [plan.name]: _, ...others } = record.values ?? {};
    const own = corrected.get(record.id) ?? {};
    signing.context.print(`sign the values of ${plan.name} in sites/${record.id}.yaml: ${JSON.stringify(own)}`);
    const values = Object.keys(own).length === 0 ? others : { ...others, [plan.name]: own };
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
