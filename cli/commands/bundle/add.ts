import { Command, Option } from "commander";
import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import { parseSelector } from "../../../shared/contract/documents/parse-selector.ts";
import type { Delegation, RootDocument } from "../../../shared/contract/documents/root.ts";
import { matchesAnyPattern } from "../../../shared/contract/documents/schema-types.ts";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import { AppError } from "../../../shared/errors.ts";
import { listFirst } from "../../../shared/list-first.ts";
import { shellLine } from "../../../shared/shell-line.ts";
import { readBundle } from "../../build/build-bundle.ts";
import { checkPlainSecrets } from "../../build/checks/plain-secrets.ts";
import { combineErrors, ErrorList } from "../../build/error-list.ts";
import { type Draft, pathsToCommit, saveDraft } from "../../checkout/draft.ts";
import {
  delegationToAdd,
  namespacesOf,
  printNextRoot,
  ROOT_PATHS,
  signNextRoot,
  withDelegation,
} from "../../checkout/extend-root.ts";
import { printCommit } from "../../checkout/print-commit.ts";
import { type CommitOptions, openSigningContext, type SigningContext } from "../../checkout/signing-context.ts";
import type { CliContext } from "../../context.ts";
import { withCurrentValues } from "../../features/secrets/seal-records.ts";
import { readFleetList } from "../../join/join-files.ts";
import type { ListedSite } from "../../join/site-list.ts";
import { withSiteValues } from "../../join/value-cells.ts";
import { lockSources } from "../../lock/update-lock.ts";
import {
  nameSites,
  pendingChanges,
  publishRecords,
  readSignedSites,
  requireNoDraftEdits,
} from "../../records/change-records.ts";
import { describeLabelChange } from "../../records/relabel.ts";
import { openBundle } from "../../release/build-release.ts";
import { requireAcceptedValues } from "../../release/checks/refused-values.ts";
import { readRootChain } from "../../sign/root-chain.ts";
import { readText } from "../../sign/signed-files.ts";
import { withCommitOptions } from "../release.ts";

interface AddOptions extends CommitOptions {
  selector?: string;
  from?: string;
  like?: string;
}

export function bundleAddCommand(context: CliContext): Command {
  const command = new Command("add")
    .description("allow a bundle its namespaces in the root, and list it in the site records; sign and publish both")
    .argument("<name...>", "folders in bundles/")
    .option("-l, --selector <labels>", "sites that get it (default: all, unless some have it already)")
    .addOption(
      new Option("--from <sites.csv>", "list that says which sites get it, and with which labels and values").conflicts(
        "selector",
      ),
    )
    .option("--like <bundle>", "a new delegation gets the signers of this bundle (default: those of all others)");
  return withCommitOptions(command).action(async (folders: string[], options: AddOptions) => {
    const { selector, from, like } = options;
    const labels = parseSelector(selector ?? "");
    const signing = await openSigningContext(context, options);
    const { checkout, keys } = signing;
    const roots = await readRootChain(checkout.repository.folder);
    const list =
      from === undefined
        ? null
        : await readFleetList(checkout.repository.folder, await readText(context.path(from)), from);
    const errors = new ErrorList();
    const bundles: AddedBundle[] = [];
    let root = roots.newest.document;
    for (const folder of new Set(folders)) {
      const bundle = await errors.attempt(() => readAdded(signing, folder, root, like), null);
      if (bundle !== null) bundles.push(bundle);
      root = bundle?.root ?? root;
    }
    if (errors.sorted().length > 0) throw combineErrors(errors.sorted());
    const sites = await readSignedSites(signing, roots.newest);
    // Adding a namespace must not spread a bundle from a few sites to all sites.
    const keepsSites = (name: string): boolean =>
      (selector ?? from) === undefined && sites.some(({ published }) => published.bundles.includes(name));
    const names = bundles.map(({ name }) => name).filter((name) => !keepsSites(name));
    const chosen = names.length === 0 ? [] : sites.filter(({ record }) => matchesLabels(labels, record.labels));
    if (selector !== undefined && chosen.length === 0) {
      throw new AppError("not-found", `no site has the labels ${selector}`, { where: "sites/" });
    }
    const rows = new Map(list?.map((row) => [row.site, row]));
    const listed = chosen.flatMap(({ record, published }) => {
      const row = list === null ? { bundles: names, labels: {} } : rows.get(record.id);
      rows.delete(record.id);
      return row === undefined ? [] : [{ record, published, next: withBundles(record, names, row) }];
    });
    if (rows.size > 0)
      context.printNotes("left out", [`${listFirst([...rows.keys()], 10)}: not accepted yet, or retired`]);
    const changes = pendingChanges(await withCurrentValues(signing, listed));
    await requireAcceptedValues(
      checkout.repository.folder,
      changes.map(({ record, next }) => ({ record, draft: next })),
    );
    for (const { delegation, root } of bundles) {
      // Each root is shown with only its own delegation, so that no note about rights is repeated.
      if (delegation !== null) await printNextRoot(signing, roots, { ...root, bundles: [delegation] }, delegation);
    }
    const groups = Map.groupBy(changes, ({ published, next }) => {
      const allowed = names.filter((name) => matchesAnyPattern(next.bundles, name)).join(", ");
      return [`may run ${allowed}`, describeLabelChange(published.labels, next.labels)].filter(Boolean).join("; ");
    });
    for (const [change, group] of groups) context.print(`sign ${nameSites(group)}: ${change}`);
    for (const { name, draft, hasDownloads } of bundles) {
      if (keepsSites(name))
        context.print(`the sites of ${name} stay the same; --selector adds others, and --selector '' all`);
      const sources = await pathsToCommit(checkout, draft);
      await printCommit(signing, [...sources, ...ROOT_PATHS], hasDownloads ? draft.edits : undefined);
    }
    await requireNoDraftEdits(signing, changes);
    if (signing.dryRun) return context.print("dry run: nothing was changed");
    if (root !== roots.newest.document) await keys.require({ root, role: root.roles.root }, `root ${root.number}`);
    else if (changes.length > 0) await keys.require({ root, role: root.roles.site }, "a site record");
    const flags = [
      ...(selector === undefined ? [] : ["-l", selector]),
      ...(from === undefined ? [] : ["--from", from]),
      ...(like === undefined ? [] : ["--like", like]),
    ];
    const again = shellLine("skerry", "bundle", "add", ...folders, ...flags);
    // Other signers need the manifests to arrive at the same roots.
    for (const { name, draft, hasDownloads } of bundles) {
      if (hasDownloads) await saveDraft(draft, context.journal);
      await checkout.commit(await pathsToCommit(checkout, draft), `Add ${name}`);
    }
    for (const { name, delegation, root } of bundles) {
      if (delegation !== null) await signNextRoot(signing, root, delegation, again);
      // An interrupted call may have left its root uncommitted.
      else await checkout.commit(ROOT_PATHS, `Delegate ${name} in root ${root.number}`);
    }
    await publishRecords(
      signing,
      changes,
      `Let ${changes.length} sites run ${listFirst(
        bundles.map(({ name }) => name),
        3,
      )}`,
      again,
    );
    context.print(`next: skerry release ${shellLine(...folders)}`);
  });
}

/** Adds those of the bundles that the row lists, with their values and with the row's labels. */
function withBundles(
  record: SiteRecord,
  names: readonly string[],
  row: Pick<ListedSite, "bundles" | "labels" | "values">,
): SiteRecord {
  const wanted = names.filter((name) => matchesAnyPattern(row.bundles, name));
  if (wanted.length === 0) return record;
  const values = Object.entries(row.values ?? {}).filter(([bundle]) => wanted.includes(bundle));
  return {
    ...record,
    bundles: [...record.bundles, ...wanted.filter((name) => !matchesAnyPattern(record.bundles, name))],
    labels: { ...record.labels, ...row.labels },
    values: withSiteValues(record.values, Object.fromEntries(values)),
  };
}

interface AddedBundle {
  name: string;
  draft: Draft;
  hasDownloads: boolean;
  /** This is null if `root` is the root that was given, which already allows the bundle. */
  delegation: Delegation | null;
  root: RootDocument;
}

async function readAdded(
  { context, checkout }: SigningContext,
  folder: string,
  before: RootDocument,
  like: string | undefined,
): Promise<AddedBundle> {
  const opened = await openBundle(context, checkout.repository, folder);
  const { draft } = await lockSources(opened, "none", context.env);
  const { source, files, faults } = await readBundle(draft, before);
  // Plain Secrets are checked here, because the manifests are pushed before a build has checked
  // them.
  const open = files.filter(({ object }) => object["sops"] === undefined);
  faults.push(...checkPlainSecrets(open, source, new Set()).faults);
  if (faults.length > 0) throw combineErrors(faults);
  const delegation = delegationToAdd(before, source.name, namespacesOf(files), like);
  const root = delegation === null ? before : withDelegation(before, delegation, context.now);
  return { name: source.name, draft, hasDownloads: draft !== opened, delegation, root };
}
