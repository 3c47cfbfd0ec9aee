import { join } from "node:path";
import { Command, Option } from "commander";
import { parseDuration } from "../../shared/contract/documents/parse-duration.ts";
import { LANES, type Lane } from "../../shared/contract/documents/rollout.ts";
import { dnsLabel, version as versionSchema } from "../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../shared/errors.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import { shellLine } from "../../shared/shell-line.ts";
import { RELEASE_TRAILER } from "../../shared/source/cause-trailer.ts";
import { type Released, release } from "../apply/release-folder.ts";
import { readBundleSource } from "../build/bundle-source.ts";
import { combineErrors, ErrorList } from "../build/error-list.ts";
import { splitImage } from "../build/images/image-name.ts";
import { mainSizeWarnings } from "../checkout/main-size.ts";
import { rolloutFinder } from "../checkout/rollout-files.ts";
import { type CommitOptions, openSigningContext, type SigningContext } from "../checkout/signing-context.ts";
import type { CliContext } from "../context.ts";
import { allVersions, readHistory } from "../git/bundle-history.ts";
import { branchHead } from "../git/repository.ts";
import type { HubOptions } from "../hub-client.ts";
import { HubClient } from "../hub-client.ts";
import { outlastHub } from "../inspect/outlast-hub.ts";
import { readTextOrEmpty } from "../sign/signed-files.ts";
import { acceptOption } from "./accept-option.ts";
import { collect, withHubAddress, withMessageOption } from "./options.ts";
import { findRun, IN_PROGRESS, watchRollout } from "./rollout/status.ts";

export interface WatchOptions extends HubOptions {
  watch?: true;
  for?: number;
}

interface ReleaseOptions extends CommitOptions, WatchOptions {
  all?: true;
  image?: string[];
  chart?: string[];
  ref?: string[];
  version?: string;
  lane?: Lane;
  delegate?: true;
  accept?: string[];
  to?: string;
}

/** Adds the options of commands that sign, commit, publish and push. */
export function withCommitOptions(command: Command): Command {
  return withPushOptions(command)
    .option("--no-publish", "with --branch: publish nothing, and leave that to `skerry apply` after the merge")
    .option("--dry-run", "show what would be signed, and change nothing");
}

export function withPushOptions(command: Command): Command {
  return withMessageOption(command)
    .option("--key <file>", "key to sign with; repeat it for several (default: those of `skerry init`)", collect)
    .option("--branch <name>", "push the commits to this branch for review, instead of main");
}

export function withWatchOptions(command: Command): Command {
  const watch = new Option("--watch", "then follow the run, with the exit codes of `rollout watch`");
  return withHubAddress(
    command
      .addOption(watch.conflicts("branch"))
      .option("--timeout, --for <duration>", "stop watching after this time, such as 30m", parseDuration),
  );
}

function withReleaseOptions(command: Command): Command {
  command.addOption(acceptOption("accept the harm that a refusal names, and write that into bundle.yaml"));
  return withWatchOptions(withCommitOptions(command));
}

export function releaseCommand(context: CliContext): Command {
  const command = new Command("release")
    .description("commit, build, sign, publish and roll out bundles/<name>; does nothing if nothing is new")
    .argument("[name...]", "folders in bundles/")
    .addOption(
      new Option("--all", "all bundles that have a rollout file").conflicts([
        "image",
        "chart",
        "ref",
        "version",
        "delegate",
        "accept",
      ]),
    )
    .option("--image <name:tag>", "use this tag of an image; repeat it for several images", collect)
    .option("--chart <name:version>", "use this version or range of a chart of a repository", collect)
    .option(
      "--ref <value>",
      "use this tag, branch, range or commit of a Git repository; NAME:VALUE if there are several",
      collect,
    )
    .option("--version <version>", "version of the release (default: its last number is raised)")
    .addOption(new Option("--lane <lane>", "give this version short soaks, or make it an emergency").choices(LANES))
    .option(
      "--delegate",
      "first sign a root that allows the bundle all namespaces, kinds and Pod settings that it needs",
    )
    .option("--second-key <file>", "also sign with this key; --delegate adds it to the root, and accepts a .pub file")
    .option("--to <folder>", "also publish the version to this mirror folder; its images go there, not to the hub");
  return withReleaseOptions(command).action(async (names: string[], options: ReleaseOptions) => {
    const { image: images = [], version, delegate, secondKey, accept } = options;
    checkArguments(names, options);
    const signing = await openSigningContext(context, { ...options, trailer: RELEASE_TRAILER });
    const errors = new ErrorList();
    const plans: Released[] = [];
    // One broken bundle must not hold back the others.
    for (const folder of options.all ? await releasedFolders(signing, errors) : new Set(names)) {
      const request = {
        folder,
        images,
        charts: options.chart,
        refs: options.ref,
        version,
        lane: options.lane,
        delegate,
        secondKey,
        accept,
      };
      const plan = await errors.attempt(() => release(signing, request, options), null);
      if (plan !== null) plans.push(plan);
    }
    const faults = errors.sorted();
    if (faults.length > 0) throw combineErrors(faults);
    await finish(signing, plans, options);
  });
}

export function bundleRemoveCommand(context: CliContext): Command {
  const command = new Command("remove")
    .description("release a version that deletes the bundle everywhere, or at some sites, in waves")
    .argument("<name>", "folder in bundles/")
    .option("-l, --selector <labels>", "only from the sites with these labels, as for kubectl");
  return withReleaseOptions(command).action(async (folder: string, options: ReleaseOptions & { selector?: string }) => {
    const signing = await openSigningContext(context, { ...options, trailer: RELEASE_TRAILER });
    const request = { folder, images: [], remove: true, selector: options.selector, accept: options.accept };
    await finish(signing, [await release(signing, request, options)], options);
  });
}

function checkArguments(
  names: readonly string[],
  { all, image = [], chart, ref, version, accept }: ReleaseOptions,
): void {
  if ((names.length === 0) === (all === undefined)) throw new AppError("usage", "name one bundle, or use --all");
  if (names.length > 1 && (image[0] ?? chart ?? ref ?? version ?? accept) !== undefined) {
    throw new AppError("usage", "--image, --chart, --ref, --version and --accept work for only one bundle at a time");
  }
  const name = names.find((each) => !dnsLabel.safeParse(each).success);
  if (name !== undefined) {
    throw new AppError("usage", `${name} is not a bundle name`, { fix: "write NAME for the folder bundles/NAME" });
  }
  if (version !== undefined && !versionSchema.safeParse(version).success) {
    throw new AppError("usage", `--version ${version} is not a version`, { fix: "write it as in 1.4.2" });
  }
  const withoutTag = image.find((each) => !/^\w[\w.-]*$/.test(splitImage(each).tag));
  if (withoutTag === undefined) return;
  throw new AppError("usage", `--image ${withoutTag} has no tag`, { fix: "write NAME:TAG or NAME:TAG@sha256:..." });
}

/** The first release of a bundle is left to a person, because it can go to all sites. */
async function releasedFolders({ context, checkout }: SigningContext, errors: ErrorList): Promise<string[]> {
  const { folder } = checkout.repository;
  const findRollouts = rolloutFinder(checkout);
  const isReleased = async (name: string): Promise<boolean> => {
    const file = `bundles/${name}/bundle.yaml`;
    const text = await readTextOrEmpty(join(folder, file));
    if (text !== "" && (await findRollouts(readBundleSource(text, file).name)).length > 0) return true;
    context.printNotes("left out", [
      `bundles/${name} has no rollout file; run \`skerry release ${shellLine(name)}\` once`,
    ]);
    return false;
  };
  const found: string[] = [];
  for (const name of (await listFolder(join(folder, "bundles"))).filter((each) => dnsLabel.safeParse(each).success)) {
    if (await errors.attempt(() => isReleased(name), false)) found.push(name);
  }
  return found;
}

async function finish(signing: SigningContext, plans: readonly Released[], options: WatchOptions) {
  const { context, checkout, dryRun } = signing;
  context.printNotes("warning", await mainSizeWarnings(checkout.repository.folder));
  if (dryRun) return context.print("dry run: nothing was changed");
  if (!options.watch) return;
  const watched = plans.flatMap(({ rollouts }) => rollouts);
  if (!(await watchRollouts(signing, watched, options))) return;
  for (const { name, version, rollouts, heldBack } of plans) {
    if (rollouts.length > 0 && heldBack === undefined) continue;
    const why = heldBack ? `${heldBack.file} names ${heldBack.deployed}` : "`rollouts` in bundle.yaml is empty";
    throw new AppError("not-found", `no run brings ${name} ${version}, because ${why}`);
  }
}

/** Sets the exit code. Returns true if each rollout has completed with the published content. */
export async function watchRollouts(
  { context, checkout: { repository } }: SigningContext,
  rollouts: readonly { name: string; bundle: string; version: string }[],
  options: WatchOptions,
): Promise<boolean> {
  const end = performance.now() + (options.for ?? Number.POSITIVE_INFINITY);
  // A push may change a file's values or waves and keep its version, which an earlier run has too.
  const pushed = (await branchHead(repository, "main")) ?? undefined;
  for (const { name, bundle, version } of rollouts) {
    if ((await watchRollout(context, name, { ...options, version, pushed, for: end - performance.now() })) !== 0)
      return false;
    const hub = new HubClient(context, options);
    const answer = await outlastHub(context, hub, () => findRun(hub, name), end);
    if (answer.kind === "no answer") {
      context.setExitCode(IN_PROGRESS);
      return false;
    }
    const run = answer.value;
    const published = allVersions(await readHistory(repository, bundle)).find((each) => each.version === version);
    // A later push may have started the next run by now.
    if (run.digest === published?.digest || (run.version !== version && !run.recordsOnly)) continue;
    throw new AppError("digest", `the run ${run.id} has other content than the published ${bundle} ${version}`, {
      where: `bundles/${bundle}`,
      fix: "run `skerry fleet status`, which says if the version is stopped, or if the branch has lost versions",
    });
  }
  return true;
}
