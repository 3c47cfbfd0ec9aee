/** This file finds the secret values that `site accept` and `site replace` give to new machines. */
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import type { CliContext } from "../../context.ts";
import type { AcceptedBox } from "../../join/accept-plan.ts";
import type { ListedSite } from "../../join/site-list.ts";
import type { RootChain } from "../../sign/root-chain.ts";
import type { SecretsOfDraft } from "../../sign/write-site-records.ts";
import { lackingSecrets } from "./lacking-secrets.ts";
import { readValuesFile } from "./read-values-file.ts";
import { sealerOf, signedRecords } from "./seal-records.ts";
import { entriesFor, type Variable, variableOf } from "./values-file.ts";

export interface JoiningSecrets {
  /**
   * Returns the variables that a machine would get, and that its signed record does not give it
   * yet.
   */
  newValues: (machine: AcceptedBox) => string[];
  lacksSecrets: (row: ListedSite) => Variable[];
  secretsOf: SecretsOfDraft;
}

export async function joiningSecrets(
  context: CliContext,
  folder: string,
  roots: RootChain,
  records: ReadonlyMap<string, SiteRecord>,
): Promise<JoiningSecrets> {
  const file = await readValuesFile(folder, roots);
  const sealer = sealerOf(context, file);
  const read = await signedRecords(folder, roots);
  const signed = new Map<string, SiteRecord | null>();
  for (const [id, record] of records) signed.set(id, file.number === 0 ? record : await read(id));
  const lacking = await lackingSecrets(folder, file);
  return {
    lacksSecrets: (row) => lacking({ id: row.site, labels: row.labels, bundles: row.bundles }),
    newValues: ({ row, box }) => {
      const before = signed.get(row.site);
      const has = before?.box === box.statement.box ? entriesFor(file, before) : [];
      return entriesFor(file, { ...row, id: row.site }).flatMap((entry) =>
        has.includes(entry) ? [] : variableOf(entry),
      );
    },
    secretsOf: (draft) => sealer.secretsFor(draft, signed.get(draft.id) ?? null),
  };
}
