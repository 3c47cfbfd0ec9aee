import { join } from "node:path";
import { Command } from "commander";
import type { SiteRow } from "../../../shared/contract/api/site.ts";
import { BUNDLE_NAMESPACE } from "../../../shared/contract/documents/bundle-manifest.ts";
import { delegationFor } from "../../../shared/contract/documents/root.ts";
import { dnsLabel } from "../../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../../shared/errors.ts";
import { type OutputOption, outputOption, wantsData } from "../../../shared/output/option.ts";
import { type BuiltBundle, buildBundle } from "../../build/build-bundle.ts";
import { bundleSource } from "../../build/bundle-source.ts";
import { combineErrors } from "../../build/error-list.ts";
import { createBundle, lacksOnlyBundleYaml } from "../../build/new-bundle.ts";
import { readStagedBundle, stageBundle } from "../../build/staged-bundle.ts";
import { parseVersion } from "../../bundle-version.ts";
import { openDraft, saveDraft } from "../../checkout/draft.ts";
import { checkFolder } from "../../checks/check-folder.ts";
import type { CliContext } from "../../context.ts";
import type { MirrorOptions } from "../../features/images/version-images.ts";
import { enforcePolicies } from "../../features/policies/enforce-policies.ts";
import { fetchOrigin, isIncomplete, openRepository } from "../../git/repository.ts";
import { HubClient, type HubOptions } from "../../hub-client.ts";
import { querySites } from "../../inspect/site-query.ts";
import { printSites } from "../../inspect/site-table.ts";
import { waitForMain } from "../../inspect/wait-for-main.ts";
import { buildWorkTree } from "../../lock/build-work-tree.ts";
import { withBundleYaml } from "../../lock/first-bundle-yaml.ts";
import { updateLock } from "../../lock/update-lock.ts";
import { mayFetch } from "../../lock/update-repositories.ts";
import { verifyStaged } from "../../publish/bundle-branch.ts";
import { asSignedBefore } from "../../release/signatures/signed-before.ts";
import { editorSchema } from "../../sign/editor-schemas.ts";
import { signingKeys } from "../../sign/local-keys.ts";
import { readNewestRoots } from "../../sign/lost-documents.ts";
import { roleKeys } from "../../sign/sign-file.ts";
import { type MessageOption, withHubAddress, withMessageOption } from "../options.ts";
import { publishAndPrint, TO_OPTION } from "../publish.ts";
import { bundleRemoveCommand } from "../release.ts";
import { openFleet, type SigningOptions, signAndPrint, withSigningOptions } from "../signing.ts";
import { bundleAddCommand } from "./add.ts";
import { pruneImagesCommand } from "./images.ts";
import { addInspectCommands } from "./inspect.ts";
import { historyReader, pathInRepository } from "./open-folder.ts";
import { addRenderCommand } from "./render.ts";
import { bundleRevertCommand } from "./revert.ts";

export function bundleCommand(context: CliContext): Command {
  const command = new Command("bundle");
  command
    .command("init <name>")
    .description("write the bundle.yaml for the files in bundles/<name>, or create a bundle with an example manifest")
    .action(async (name: string) => {
      if (!dnsLabel.safeParse(name).success) {
        throw new AppError("usage", `${name} is not a bundle name`, { fix: "use lower-case letters, digits and `-`" });
      }
      const { repository, newest } = await openFleet(context);
      if (await lacksOnlyBundleYaml(join(repository.folder, "bundles", name))) {
        const draft = await withBundleYaml(await openDraft(repository, `bundles/${name}`));
        await saveDraft(draft, context.journal);
        return context.print([...draft.edits.keys()]);
      }
      context.print(await createBundle(repository.folder, name, newest.document, context.journal));
    });
  command
    .command("build <folder>")
    .description("build bundles/<name> of the current commit into .skerry/<name>/<version>/")
    .option("--version <version>", "build this version instead of the one in bundle.yaml")
    .action(async (folder: string, { version }: { version?: string }) => {
      const { repository, newest, chain } = await openFleet(context);
      const path = await pathInRepository(repository.folder, context.path(folder));
      if (await isIncomplete(repository)) await fetchOrigin(repository);
      const history = historyReader(context, repository, chain);
      const build = () => buildBundle(repository, path, newest.document, history, version);
      const fresh = await context.progress.during(`building ${path}`, build);
      const built = await asSignedBefore(context, repository, chain, fresh);
      context.printNotes("warning", built.warnings);
      await enforcePolicies(context, repository, built);
      // Anybody may build a published version again, to compare its digest.
      const { versions } = await history(built.manifest.name);
      if (versions.every(({ digest }) => digest !== built.digest)) requireChecks(context, built);
      const file = await stageBundle(repository.folder, built, context.journal);
      const { manifest, digest } = built;
      context.print(`${manifest.name}@${manifest.version} ${manifest.epoch}.${manifest.seq} sha256:${digest}`, file);
    });
  command
    .command("check <folder>")
    .description("report all errors and warnings of a build, uncommitted changes included")
    .action(async (folder: string) => {
      const { repository, newest, chain } = await openFleet(context);
      const path = await pathInRepository(repository.folder, context.path(folder));
      const history = historyReader(context, repository, chain);
      const { built } = await buildWorkTree(context, repository, path, newest.document, history);
      await enforcePolicies(context, repository, built, "work tree");
      requireChecks(context, built);
      context.print(`${path}: no errors`);
    });
  command
    .command("lock <folder>")
    .description("download charts and Git content, resolve image tags to digests, and write lock.yaml")
    .action(async (folder: string) => {
      const repository = await openRepository(context.repo());
      const path = await pathInRepository(repository.folder, context.path(folder));
      const update = () => updateLock(context, repository, path);
      const mayPrompt = await mayFetch(repository.folder, path);
      const lines = await context.progress.during("asking the registries", update, { mayPrompt });
      context.print(lines.length === 0 ? ["no digest changed"] : lines);
    });
  withSigningOptions(command.command("sign <name@version>").description("sign a built version")).action(
    async (reference: string, options: SigningOptions) => {
      const repository = await openRepository(context.repo());
      const { newest } = await readNewestRoots(repository.folder);
      const [name, version] = parseVersion(reference);
      const keys = roleKeys(newest.document, delegationFor(newest.document, name));
      const { fleet } = newest.document;
      await signingKeys(context, options, fleet, keys); // A usage error is reported first.
      const staged = await readStagedBundle(repository.folder, name, version);
      // The policies or the sites may have changed since the build.
      await enforcePolicies(context, repository, staged);
      await signAndPrint(context, options, { fleet, files: [staged.file], namespace: BUNDLE_NAMESPACE, keys });
    },
  );
  command
    .command("verify <name@version>")
    .description("verify a built version as the sites do")
    .action(async (reference: string) => {
      const { repository, newest } = await openFleet(context);
      const digest = verifyStaged(await readStagedBundle(repository.folder, ...parseVersion(reference)), newest);
      context.print(`${reference} sha256:${digest} is valid under root ${newest.document.number}`);
    });
  withMessageOption(withHubAddress(command.command("publish <name@version>")))
    .description("publish a signed version, and all signed roots, site records and the head, to origin")
    .option(...TO_OPTION)
    .action((reference: string, options: MirrorOptions & MessageOption) =>
      publishAndPrint(context, parseVersion(reference), options),
    );
  command.addCommand(bundleAddCommand(context)).addCommand(bundleRemoveCommand(context));
  command.addCommand(bundleRevertCommand(context)).addCommand(pruneImagesCommand(context));
  command
    .command("schema")
    .description("print the JSON Schema of bundle.yaml, for editors")
    .action(() => context.printData(editorSchema("bundle", bundleSource)));
  addRenderCommand(command, context);
  addInspectCommands(command, context);
  command.addCommand(bundleWhereCommand(context));
  return command;
}

function bundleWhereCommand(context: CliContext): Command {
  const command = new Command("where")
    .description("list the sites that run an application or one version of it, and why they do not run a newer one")
    .argument("<name[@version]>")
    .addOption(outputOption());
  return withHubAddress(command).action(async (reference: string, options: HubOptions & OutputOption) => {
    const [bundle, version] = dnsLabel.safeParse(reference).success ? [reference] : parseVersion(reference);
    const hub = new HubClient(context, options);
    await waitForMain(context, hub);
    const sites = await querySites(hub, { bundle, version });
    if (sites.length === 0 && !wantsData(options.output)) return context.print(`no site runs ${reference}`);
    printSites(
      context,
      options.output === undefined ? sites.map((site) => withOnly(bundle, site)) : sites,
      options.output,
    );
  });
}

/** The table leaves out what concerns the site's other bundles. */
function withOnly(name: string, site: SiteRow): SiteRow {
  const findings = site.findings?.filter(({ bundle = name }) => bundle === name);
  return { ...site, bundles: site.bundles.filter(({ bundle }) => bundle === name), ...(findings && { findings }) };
}

function requireChecks(context: CliContext, built: BuiltBundle): void {
  const { refusals, warnings } = checkFolder(built);
  context.printNotes("warning", warnings);
  if (refusals.length > 0) throw combineErrors(refusals);
}
