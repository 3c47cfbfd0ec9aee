import { Command } from "commander";
import { equalJson } from "../../../shared/contract/documents/canonical-json.ts";
import { matchesAnyPattern } from "../../../shared/contract/documents/schema-types.ts";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import { AppError } from "../../../shared/errors.ts";
import { shellLine } from "../../../shared/shell-line.ts";
import { type CommitOptions, openSigningContext } from "../../checkout/signing-context.ts";
import type { CliContext } from "../../context.ts";
import { printNextRuns } from "../../features/secrets/change-values.ts";
import { readDeclaredVariables } from "../../inspect/declared-versions.ts";
import {
  nameSites,
  pendingChanges,
  publishRecords,
  type RecordChange,
  readSignedSites,
  requireNoDraftEdits,
} from "../../records/change-records.ts";
import { siteIdsInRepository } from "../../records/named-sites.ts";
import { applyValues, describeValueChange, parseValueChange, type ValueChange } from "../../records/set-values.ts";
import { requireAcceptedValues } from "../../release/checks/refused-values.ts";
import { readRootChain } from "../../sign/root-chain.ts";
import { withCommitOptions } from "../release.ts";
import { chooseSites } from "./choose-sites.ts";

interface SetOptions extends CommitOptions {
  selector?: string;
}

export function siteSetCommand(context: CliContext): Command {
  const command = new Command("set")
    .description("change the values of sites, and sign, commit, push and publish their records")
    .argument("[words...]", "sites, then BUNDLE/NAME=VALUE to set a value, or BUNDLE/NAME- to remove it")
    .option("-l, --selector <labels>", "all sites with these labels, as for kubectl");
  return withCommitOptions(command).action(async (words: string[], options: SetOptions) => {
    const { selector } = options;
    const settings = words.filter((word) => /[/=]/.test(word));
    const typed = words.filter((word) => !settings.includes(word));
    if (settings.length === 0 || typed.length > 0 === (selector !== undefined)) {
      throw new AppError("usage", "name either sites or --selector, and the values", {
        fix: "write `skerry site set s-0017 pos/PUMPS=6`",
      });
    }
    const signing = await openSigningContext(context, options);
    const { folder } = signing.checkout.repository;
    const variables = await readDeclaredVariables(folder);
    const wanted = settings.map((word) => parseValueChange(word, variables));
    const { newest } = await readRootChain(folder);
    const named = await siteIdsInRepository(context, typed);
    const sites = await readSignedSites(signing, newest, named.length > 0 ? named.toSorted() : undefined);
    const chosen = new Set(chooseSites(sites, named, selector));
    const selected = sites.filter(({ record }) => chosen.has(record.id));
    requireBundles(selected, wanted, selector);
    const changes = pendingChanges(selected.map((site) => ({ ...site, next: withValues(site.record, wanted) })));
    if (changes.length === 0) return context.print("the sites have these values already");
    await requireAcceptedValues(
      folder,
      changes.map(({ record, next }) => ({ record, draft: next })),
    );
    const groups = Map.groupBy(changes, ({ published, next }) => describeValueChange(wanted, published, next));
    for (const [change, group] of groups) context.print(`sign ${nameSites(group)}: ${change || "the same values"}`);
    await printNextRuns(signing, changes, byBundle(changes, wanted), "values");
    await requireNoDraftEdits(signing, changes);
    if (signing.dryRun) return context.print("dry run: nothing was changed");
    await signing.keys.require({ root: newest.document, role: newest.document.roles.site }, "a site record");
    const flags = selector === undefined ? [] : ["-l", selector];
    const subject = `Change the values of ${changes.length === 1 ? nameSites(changes) : `${changes.length} sites`}`;
    await publishRecords(signing, changes, subject, shellLine("skerry", "site", "set", ...flags, ...words));
  });
}

/** A selector may also match sites that may not run a bundle. They get no value for it. */
function withValues(record: SiteRecord, wanted: readonly ValueChange[]): SiteRecord {
  const own = wanted.filter((change) => concerns(change, record));
  return { ...record, values: applyValues(record.values, own) };
}

function concerns({ bundle, value }: ValueChange, { bundles }: SiteRecord): boolean {
  return value === null || matchesAnyPattern(bundles, bundle);
}

function requireBundles(
  sites: readonly Omit<RecordChange, "next">[],
  wanted: readonly ValueChange[],
  selector: string | undefined,
): void {
  for (const change of wanted) {
    const others = sites.filter(({ record }) => !concerns(change, record));
    if (others.length === 0 || (selector !== undefined && others.length < sites.length)) continue;
    throw new AppError("not-found", `${nameSites(others)} may not run ${change.bundle}`, {
      fix: `correct it, or let sites run the bundle: \`skerry bundle add ${change.bundle}\``,
    });
  }
}

function byBundle(changes: readonly RecordChange[], wanted: readonly ValueChange[]): Map<string, RecordChange[]> {
  return new Map(
    wanted.map(({ bundle }) => [
      bundle,
      changes.filter(({ published, next }) => !equalJson(published.values[bundle], next.values[bundle])),
    ]),
  );
}
