import { dirname, join } from "node:path";
import { Command, Option } from "commander";
import { AGENT_RIGHTS } from "../../shared/contract/documents/root.ts";
import { AppError } from "../../shared/errors.ts";
import { readTextFile } from "../../shared/files/read-text-file.ts";
import { shellLine } from "../../shared/shell-line.ts";
import { parseSshAddress, readDeployKey } from "../../shared/source/ssh-access.ts";
import { chartCommands } from "../chart-commands.ts";
import { pinRoot } from "../checkout/pinned-root.ts";
import { openSigningContext } from "../checkout/signing-context.ts";
import type { CliContext } from "../context.ts";
import { withDetails } from "../error-details.ts";
import { commitFiles } from "../git/commit-files.ts";
import { runWithHooks } from "../git/hooks.ts";
import { fetchOrigin, openWorkTree } from "../git/repository.ts";
import { gitTextOrNull, runGit } from "../git/run-git.ts";
import { isSetUp, publishedRoot, requireFreshStart } from "../init/check-start.ts";
import {
  DEPLOY_KEY,
  type FleetSetup,
  fleetSetup,
  hubUrl,
  parseHubAddress,
  RIGHTS_EXPLAINED,
  rootYaml,
  type SetupOptions,
} from "../init/fleet-setup.ts";
import { makeNewHub } from "../init/new-hub.ts";
import { PIPELINES, type PipelineKind, writePipeline } from "../init/pipeline.ts";
import { accessIn, printAccess, sshAccess } from "../init/ssh-settings.ts";
import { FLEET_FILES, type FleetFolders, writeFleet } from "../init/write-fleet.ts";
import { fleetFolder } from "../private-folder.ts";
import { localKeys } from "../sign/local-keys.ts";
import { readRootChain } from "../sign/root-chain.ts";
import { readBytesOrNull, readTextOrEmpty } from "../sign/signed-files.ts";
import { type MessageOption, withMessageOption } from "./options.ts";
import { publishAndPrint } from "./publish.ts";

interface InitOptions extends SetupOptions, MessageOption {
  pipeline?: PipelineKind;
  newHub?: true;
  key?: string;
  dryRun?: true;
}

export function initCommand(context: CliContext): Command {
  const rights =
    "follow (default): agents grant themselves what a new root asks for, so they are as powerful as cluster-admin; fixed: new rights need a command at each site";
  const newHub = "for a hub that is lost without a backup: make its files again, and publish a root that names them";
  return withMessageOption(new Command("init"))
    .description(
      "start a fleet in a clone of a Git repository: make keys, certificate, root and the hub's configuration",
    )
    .option("--hub <host[:port]>", "name or address by which sites reach the hub (default port: 8443)")
    .option("--fleet <name>", "name of the fleet (default: that of the repository)")
    .addOption(new Option("--rights <kind>", rights).choices(AGENT_RIGHTS))
    .option("--git <url>", "HTTPS or SSH address at which the hub reads the repository (default: from origin)")
    .option("--git-token-file <file>", "token with which the hub reads a private repository over HTTPS")
    .addOption(new Option("--pipeline <kind>", "write a pipeline that checks and releases bundles").choices(PIPELINES))
    .addOption(new Option("--new-hub", newHub).conflicts(["fleet", "rights", "pipeline"]))
    .option("--key <file>", "with --new-hub: a key of the role root (default: that of `skerry init`)")
    .option("--dry-run", "show what would be signed, and change nothing")
    .action(async (options: InitOptions) => {
      if (options.newHub) return replaceHub(context, options);
      if (options.key !== undefined) throw new AppError("usage", "--key is only for --new-hub");
      const tree = await openWorkTree(context.repo());
      await context.progress.during("asking origin", () => fetchOrigin(tree), { mayPrompt: true });
      if (await isSetUp(tree.folder)) await confirmSetUp(context, tree.folder, options);
      else await startFleet(context, tree.folder, await fleetSetup(options, tree), options);
      if (options.pipeline) await writePipeline(context, tree.folder, options.pipeline, options.dryRun === true);
    });
}

async function startFleet(
  context: CliContext,
  repository: string,
  setup: FleetSetup,
  options: InitOptions,
): Promise<void> {
  const secrets = privateFolder(context, setup.fleet);
  const folders: FleetFolders = { repository, secrets };
  const gitToken = readGitToken(context, options);
  await requireFreshStart(folders, setup);
  const draft = rootYaml(setup).trimEnd().split("\n");
  context.print(
    "root 1, to be signed with the new key `root`:",
    draft.filter((line) => !line.startsWith("#")).map((line) => `  ${line}`),
    "",
    RIGHTS_EXPLAINED[setup.rights],
    setup.rights === "follow" ? ["To avoid that, choose --rights fixed."] : [],
    "",
  );
  context.printDetails([
    ["private keys", join(secrets, "keys")],
    ["files of the hub", join(secrets, "hub")],
    ["the hub reads", setup.git],
  ]);
  printAccess(context, setup);
  if (options.dryRun) return context.print("dry run: nothing was written, committed or pushed");

  await writeFleet(context, folders, setup, gitToken);
  await pinRoot(repository);
  const isEmpty = (await gitTextOrNull(repository, ["rev-parse", "--verify", "--quiet", "HEAD"])) === null;
  if (isEmpty) await runGit(repository, ["symbolic-ref", "HEAD", "refs/heads/main"]);
  const commit = await commitFiles(
    { folder: repository, commitMessage: options.message },
    FLEET_FILES,
    `Start the fleet ${setup.fleet}`,
  );
  if (commit !== null) context.print(`committed ${commit}`);
  // Some servers, such as Gitea, make the first branch that they receive the default branch.
  await pushMain(context, repository);
  context.print("pushed main");
  await publishFirstRoot(context, options);
  context.print(
    setup.rights === "fixed" ? ["Release your bundles before you install an agent, so that it gets their rights."] : [],
    await deployKeyStep(join(secrets, "hub")),
    nextSteps(join(secrets, "hub/hub.yaml")),
  );
}

async function publishFirstRoot(context: CliContext, { message }: InitOptions): Promise<void> {
  await publishAndPrint(context, null, { message });
  context.print("", "Back up the private keys: without the key `root`, the root can never change.");
}

async function replaceHub(context: CliContext, options: InitOptions): Promise<void> {
  const { key, dryRun, message } = options;
  const signing = await openSigningContext(context, { key: key === undefined ? [] : [key], dryRun, message });
  const secrets = privateFolder(context, (await readRootChain(context.repo())).newest.document.fleet);
  if (!(await makeNewHub(signing, secrets, options, readGitToken(context, options))))
    return context.print("dry run: nothing was written, committed or pushed");
  context.print(
    "",
    await deployKeyStep(join(secrets, "hub")),
    "Start the hub, here or with a copy of its folder. It starts no rollout until you resume:",
    `  skerry-hub run --config ${shellLine(join(secrets, "hub/hub.yaml"))}`,
    "  skerry rollout ls",
    '  skerry fleet resume --reason "..."',
  );
}

function privateFolder({ env }: CliContext, fleet: string): string {
  const folder = fleetFolder(env, fleet);
  if (folder !== null) return folder;
  throw new AppError("usage", "there is no folder for the keys", { fix: "set HOME or XDG_CONFIG_HOME" });
}

function readGitToken({ path }: CliContext, { gitTokenFile }: InitOptions): string | null {
  return gitTokenFile === undefined ? null : readTextFile(path(gitTokenFile), "the token cannot be read");
}

async function pushMain({ journal }: CliContext, repository: string): Promise<void> {
  journal("publish.push", "before");
  const args = ["push", "--quiet", "--set-upstream", "origin", "main"];
  await runWithHooks(repository, args, { failure: "unreachable" }).catch((cause: unknown) => {
    if (cause instanceof AppError && cause.code === "config") throw cause;
    throw withDetails(cause, {
      fix: "run this command again; if main is protected, first merge the commit by a pull request",
    });
  });
  journal("publish.push", "after");
}

/** An option that asks for another fleet is an error, because it would have no effect. */
async function confirmSetUp(context: CliContext, repository: string, options: InitOptions): Promise<void> {
  if ((await readBytesOrNull(join(repository, "root/1.json"))) === null) {
    throw new AppError("usage", "origin has a fleet, and this checkout does not", {
      fix: "run `git pull origin main`",
    });
  }
  const { fleet, keys, hubs, rights = "fixed" } = (await readRootChain(repository)).newest.document;
  const folder = fleetFolder(context.env, fleet);
  const hubConfig = join(folder ?? "", "hub/hub.yaml");
  const config = folder === null ? "" : await readTextOrEmpty(hubConfig);
  const hub = parseHubAddress(options.hub ?? "");
  const isSame = {
    "--hub": options.hub === undefined || hubs.some(({ url }) => hub !== null && url === hubUrl(hub)),
    "--fleet": (options.fleet ?? fleet) === fleet,
    "--rights": (options.rights ?? rights) === rights,
    "--git": options.git === undefined || (await namesAddress(config, options.git, repository)),
    "--git-token-file":
      options.gitTokenFile === undefined ||
      (config !== "" && readGitToken(context, options) === (await readTextOrEmpty(join(hubConfig, "../git-token")))),
  };
  const others = Object.entries(isSame).flatMap(([option, same]) => (same ? [] : [option]));
  if (others.length > 0) {
    throw new AppError("usage", `the fleet ${fleet} is set up already, with another ${others.join(" and ")}`, {
      fix: "edit root.yaml and run `skerry root rotate --from root.yaml`, or edit hub.yaml; for a hub that is lost, add --new-hub",
    });
  }
  // The first run on this machine may have ended after it had pushed main.
  if (config !== "" && !options.dryRun && (await publishedRoot(repository)) === null)
    await publishFirstRoot(context, options);
  // Somebody who adds a pipeline does not need the first steps again.
  if (options.pipeline !== undefined) return;
  const hasKeys = (await localKeys(context.env, fleet, keys)).length > 0;
  context.print(
    `the fleet ${fleet} is set up already`,
    hasKeys ? [] : stepsWithoutKeys(join(folder ?? "", "keys")),
    config === "" ? [] : [...(await deployKeyStep(dirname(hubConfig))), ...nextSteps(hubConfig)],
    "If the hub is lost without a backup: skerry init --new-hub",
  );
}

/** hub.yaml has the host name and port that an alias of the user's ssh stands for. */
async function namesAddress(config: string, git: string, repository: string): Promise<boolean> {
  if (config.includes(git)) return true;
  const address = parseSshAddress(git);
  const access = address === null ? null : await sshAccess(repository, address);
  return access !== null && "git" in access && access.git === accessIn(config)?.git;
}

/** Returns no lines unless the hub in this folder reads with the deploy key that `init` made. */
async function deployKeyStep(hub: string): Promise<string[]> {
  const file = join(hub, DEPLOY_KEY);
  const access = accessIn(await readTextOrEmpty(join(hub, "hub.yaml")));
  if (access?.hostKeys === undefined || (await readBytesOrNull(file)) === null) return [];
  return [
    "At the Git server, add the hub's public key to the repository as a read-only deploy key:",
    `  ${readDeployKey(file).publicKey} skerry-hub`,
  ];
}

function stepsWithoutKeys(folder: string): string[] {
  return [
    "This machine has none of its keys, so it cannot sign.",
    `  With a backup of the keys: copy them to ${folder}`,
    "  Without one: make a key with `ssh-keygen -t ed25519`, and ask a person with the root key to add it",
    "  To use the hub: skerry login",
  ];
}

function nextSteps(hubConfig: string): string[] {
  return [
    "Start the hub, here or with a copy of its folder. Then add the first site:",
    `  skerry-hub run --config ${shellLine(hubConfig)}`,
    "  skerry join create shop-1",
    "To run the hub in Kubernetes instead, set HUB_IMAGE to the hub's image, and install the Helm chart:",
    ...chartCommands(dirname(hubConfig)).map((line) => `  ${line}`),
  ];
}
