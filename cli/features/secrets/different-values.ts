import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import { AppError } from "../../../shared/errors.ts";
import { listFirst } from "../../../shared/list-first.ts";
import type { Harm } from "../../build/harms.ts";
import type { SigningContext } from "../../checkout/signing-context.ts";
import type { Findings } from "../../checks/findings.ts";
import type { SharedVariables } from "../../checks/moves/check-moves.ts";
import { readRootChain } from "../../sign/root-chain.ts";
import { type OpenEntry, valueAt } from "./entry-content.ts";
import { readValuesFile } from "./read-values-file.ts";
import { sealerOf } from "./seal-records.ts";
import { isOf, NAMED_SITES, selects } from "./values-file.ts";

/**
 * Finds the secret variables whose values change when the objects are handed over, while the data
 * that they protect stays. Only a reader of the values can compare them.
 */
export async function differentValues(
  { context, checkout }: SigningContext,
  { giver, receiver, names, records }: SharedVariables,
): Promise<Findings> {
  const { folder } = checkout.repository;
  let opened: OpenEntry[] = [];
  try {
    const file = await readValuesFile(folder, await readRootChain(folder));
    const sealer = sealerOf(context, file);
    const entries = file.entries.filter(
      ({ bundle, name }) => [giver, receiver].includes(bundle) && names.includes(name),
    );
    opened = await Promise.all(entries.map(async (entry) => ({ entry, content: await sealer.open(entry) })));
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    const what = `${names.join(", ")} in ${giver} and ${receiver}`;
    return { warnings: [`cannot compare the values of ${what}: ${error.message}`] };
  }
  const harms = names.flatMap((name): Harm[] => {
    const [old = [], next = []] = [giver, receiver].map((bundle) =>
      opened.filter(({ entry }) => isOf(entry, { bundle, name })),
    );
    const sites = records.filter((record) => valueOf(old, record) !== valueOf(next, record)).map(({ id }) => id);
    if (sites.length === 0 && equalJson(forLaterSites(old), forLaterSites(next))) return [];
    const where = sites.length > 0 ? listFirst(sites, NAMED_SITES) : "sites that open later";
    const message = `${name} differs between ${giver} and ${receiver} at ${where}. The value would change there when ${receiver} takes over, although the volumes stay`;
    const fix = `first run \`skerry secret set ${receiver} ${name} --same-as ${giver}\``;
    return [{ kind: "unsafe-move", subject: `${giver}/${name}`, message, fix }];
  });
  return { harms };
}

function valueOf(entries: readonly OpenEntry[], record: SiteRecord): string | undefined {
  const last = entries.findLast(({ entry }) => selects(entry, record));
  return last && valueAt(last.entry, last.content, record.id);
}

/** A list names only sites that exist. Random values derive from the seed. */
function forLaterSites(entries: readonly OpenEntry[]): unknown[] {
  return entries.flatMap(({ entry, content }) =>
    entry.kind === "list" ? [] : [[entry.selector, content.value ?? content.seed]],
  );
}
