import { Command } from "commander";
import { matchesLabels } from "../../../shared/documents/label-selector.ts";
import { parseSelector } from "../../../shared/documents/parse-selector.ts";
import { matchesAnyPattern } from "../../../shared/documents/schema-types.ts";
import { AppError } from "../../../shared/errors.ts";
import { readBundle } from "../../build/build-bundle.ts";
import { checkPlainSecrets } from "../../build/checks/plain-secrets.ts";
import { combineErrors } from "../../build/error-list.ts";
import type { CliContext } from "../../context.ts";
import {
  nameSites,
  pendingChanges,
  publishRecords,
  readSignedSites,
  requireNoDraftEdits,
  shellLine,
} from "../../release/change-records.ts";
import { saveDraft } from "../../release/draft.ts";
import {
  delegationToAdd,
  namespacesOf,
  printNextRoot,
  ROOT_PATHS,
  signNextRoot,
  withDelegation,
} from "../../release/extend-root.ts";
import { openBundle } from "../../release/plan-release.ts";
import { printCommit } from "../../release/print-commit.ts";
import { type CommitOptions, openSigningContext } from "../../release/signing-context.ts";
import { lockSources } from "../../release/update-lock.ts";
import { withCurrentValues } from "../../secrets/seal-records.ts";
import { readRootChain } from "../../sign/root-chain.ts";
import { withCommitOptions } from "../release.ts";

interface AddOptions extends CommitOptions {
  selector?: string;
  like?: string;
}

export function bundleAddCommand(context: CliContext): Command {
  const command = new Command("add")
    .description("allow a bundle its namespaces in the root, and list it in the site records; sign and publish both")
    .argument("<name>", "folder in bundles/")
    .option("-l, --selector <labels>", "sites that get it (default: all, unless some have it already)")
    .option("--like <bundle>", "a new delegation gets the signers of this bundle (default: those of all others)");
  return withCommitOptions(command).action(async (folder: string, options: AddOptions) => {
    const { selector, like } = options;
    const labels = parseSelector(selector ?? "");
    const signing = await openSigningContext(context, options);
    const { checkout, keys } = signing;
    const roots = await readRootChain(checkout.repository.folder);
    const current = roots.newest.document;
    const opened = await openBundle(context, checkout.repository, folder);
    const { draft } = await lockSources(opened, "none", context.env);
    const { source, files, faults } = await readBundle(draft, current);
    // Plain Secrets are checked here, because the manifests are pushed before a build has checked
    // them.
    const open = files.filter(({ object }) => object["sops"] === undefined);
    faults.push(...checkPlainSecrets(open, source, new Set()).faults);
    if (faults.length > 0) throw combineErrors(faults);
    const { name } = source;
    const delegation = delegationToAdd(current, name, namespacesOf(files), like);
    const root = delegation === null ? current : withDelegation(current, delegation, context.now);
    const sites = await readSignedSites(signing, roots.newest);
    // Adding a namespace must not spread a bundle from a few sites to all sites.
    const keepsSites = selector === undefined && sites.some(({ published }) => published.bundles.includes(name));
    const chosen = keepsSites ? [] : sites.filter(({ record }) => matchesLabels(labels, record.labels));
    if (selector !== undefined && chosen.length === 0) {
      throw new AppError("not-found", `no site has the labels ${selector}`, { where: "sites/" });
    }
    const listed = chosen.map(({ record, published }) => {
      const bundles = matchesAnyPattern(record.bundles, name) ? record.bundles : [...record.bundles, name];
      return { record, published, next: { ...record, bundles } };
    });
    const changes = pendingChanges(await withCurrentValues(signing, listed));
    if (delegation !== null) await printNextRoot(signing, roots, root, delegation);
    if (changes.length > 0) context.print(`sign ${nameSites(changes)}: may run ${name}`);
    if (keepsSites) context.print(`the sites of ${name} stay the same; --selector adds others, and --selector '' all`);
    await printCommit(signing, [draft.path, ...ROOT_PATHS], draft === opened ? undefined : draft.edits);
    await requireNoDraftEdits(signing, changes);
    if (signing.dryRun) return context.print("dry run: nothing was changed");
    if (delegation !== null) await keys.require({ root, role: root.roles.root }, `root ${root.number}`);
    else if (changes.length > 0) await keys.require({ root, role: root.roles.site }, "a site record");
    const flags = [
      ...(selector === undefined ? [] : ["-l", selector]),
      ...(like === undefined ? [] : ["--like", like]),
    ];
    const again = shellLine(["skerry", "bundle", "add", folder, ...flags]);
    // Other signers need the manifests to arrive at the same root.
    if (draft !== opened) await saveDraft(draft, context.journal);
    await checkout.commit([draft.path], `Add ${name}`);
    if (delegation !== null) await signNextRoot(signing, root, delegation, again);
    // An interrupted call may have left its root uncommitted.
    else await checkout.commit(ROOT_PATHS, `Delegate ${name} in root ${root.number}`);
    await publishRecords(signing, changes, `Let ${changes.length} sites run ${name}`, again);
    context.print(`next: skerry release ${folder}`);
  });
}
