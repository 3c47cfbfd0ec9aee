import { existsSync, writeFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { type Command, Option } from "commander";
import { dump } from "js-yaml";
import { describeSettings } from "../../shared/contract/documents/network-settings.ts";
import { parseDuration } from "../../shared/contract/documents/parse-duration.ts";
import { AGENT_RIGHTS, type AgentRights } from "../../shared/contract/documents/root.ts";
import { DRIVE_PATHS } from "../../shared/contract/messages/drive.ts";
import { AppError, formatError } from "../../shared/errors.ts";
import { type NetworkOptions, readNetworkOptions, withNetworkOptions } from "../../shared/http/network-options.ts";
import { inAgentPod } from "../../shared/kubernetes/agent-deployment.ts";
import type { KubeObject } from "../../shared/kubernetes/kube-object.ts";
import { readHidden } from "../../shared/process/hidden-prompt.ts";
import { systemClock } from "../../shared/process/system-clock.ts";
import { directorySource } from "../../shared/source/directory.ts";
import { VERSION } from "../../shared/version.ts";
import { SECRET } from "../identity/backup-secret.ts";
import { checkImage, DEFAULT_IMAGE } from "../install/agent-image.ts";
import { AGENT_NAME } from "../install/agent-objects.ts";
import { applyInstall, applyObjects } from "../install/apply-install.ts";
import { checkEarlierSite } from "../install/earlier-site.ts";
import { followRights, removeRights } from "../install/follow-rights.ts";
import { hubAddressObjects } from "../install/hub-address.ts";
import {
  type InstallSource,
  type KnownNetwork,
  openInstallSource,
  type SourceOptions,
  splitJoinFile,
} from "../install/install-source.ts";
import { JOB_VARIABLE, k3sManifest } from "../install/k3s-manifest.ts";
import { describeNetwork, nextNetwork } from "../install/network-objects.ts";
import { K3S_HOSTS, K3S_REGISTRIES } from "../install/node-files.ts";
import {
  EMPTY_CLUSTER,
  type InstallPlan,
  isInstalled,
  type Present,
  planInstall,
  type Wanted,
} from "../install/plan-install.ts";
import { readPresent } from "../install/read-present.ts";
import { removeInstaller } from "../install/remove-installer.ts";
import { remindOfNodes, remindOfProxy, setUpNode } from "../install/set-up-node.ts";
import { signedSettingsIn } from "../install/signed-settings.ts";
import { siteBundles } from "../install/site-bundles.ts";
import { waitUntilUp } from "../install/wait-until-up.ts";
import type { Kube } from "../kube/kube.ts";
import { cleanupRights } from "../rights/cleanup-rights.ts";
import { delegationsFor } from "../rights/delegations-for.ts";
import { rbacFor, rbacToFollow } from "../rights/rbac-rules.ts";
import { findKubeconfig, withCluster } from "./open-cluster.ts";
import { writeVisit } from "./write-visit.ts";

interface Options extends SourceOptions, NetworkOptions {
  from?: string;
  image?: string;
  kubeconfig?: string;
  rights?: AgentRights;
  deleteImages?: boolean;
  /** The `certs.d` folder of containerd. */
  images?: string;
  ifMissing?: boolean;
  within: number;
  print?: boolean;
  k3s?: string;
}

const FOLLOWS =
  "The agent grants itself the rights that a signed root asks for. That makes it as powerful as cluster-admin; `--rights fixed` prevents it.";
const DELETES_IMAGES =
  "When a download lacks room, the agent deletes its old images with a Pod that is root on the node; `--no-delete-images` prevents it.";

/**
 * The exit code is 0 if the agent is up, 1 if it cannot be installed, and 3 if this image is not up
 * in time.
 */
export function installCommand(program: Command): Command {
  const within = new Option("--timeout, --within <time>", "stop waiting for the agent after this time").argParser(
    parseDuration,
  );
  const rights = new Option(
    "--rights <kind>",
    "follow: the agent grants itself what a new root asks for (default: as chosen here before, or as the root says, or fixed)",
  );
  const images = new Option(
    "--images [folder]",
    "let containerd of this machine get images from the agent; the folder is its `config_path`",
  );
  const command = program
    .command("install")
    .description("install the agent in the cluster of this machine, or upgrade it")
    .option("--join <file>", "join file of `skerry join create`")
    .addOption(
      new Option("--from <folder>", "read a USB drive of `skerry drive write` instead of asking the hub").conflicts(
        "k3s",
      ),
    )
    .option("--hub <url>", "without a join file: address of the hub, such as https://hub.example.com")
    .option("--fleet <name>", "without a join file: name of the fleet")
    .option("--root <digest>", "without a join file: digest that `skerry root show` prints")
    .option("--site <id>", "without a join file: the site that this machine asks to be")
    .option("--image <image>", "image of the agent", DEFAULT_IMAGE ?? undefined)
    .option("--kubeconfig <file>", "cluster to install it in (default: that of k3s or kubectl on this machine)")
    .addOption(rights.choices(AGENT_RIGHTS))
    .option("--delete-images", "with fixed rights: let the agent delete its old images when a download lacks room")
    .option("--no-delete-images", "with fixed rights: withdraw that permission")
    .addOption(images.preset(K3S_HOSTS).conflicts("print"))
    .option("--if-missing", "keep an agent that is installed, and only set up nodes for it; needs no hub")
    .addOption(within.default(300_000, "5m"))
    .option("--print", "write the objects as YAML, and change nothing")
    .option("--k3s <file>", "write one file for /var/lib/rancher/k3s/server/manifests, and change nothing");
  return withNetworkOptions(command).action(async (given: Options) => {
    const options = withDrive(given);
    const settings = await readNetworkOptions(options, { path: resolve, readHidden });
    const network: KnownNetwork = { options: settings, env: process.env, stored: {}, signed: {} };
    if (options.k3s !== undefined) return writeK3sFile(options.k3s, imageOf(options), options, network);
    if (options.print === true) return printObjects(imageOf(options), options, network);
    // This call fails early without an image. Setting up one more node needs no image.
    if (options.ifMissing !== true) imageOf(options);
    await withCluster(options.kubeconfig, async (kube) => {
      process.exitCode = await install(kube, options, network);
      if (options.images !== undefined) for (const line of await remindOfNodes(kube)) say(line);
      if (process.exitCode === 0 && process.env[JOB_VARIABLE] !== undefined) await removeInstaller(kube);
    });
    if (process.exitCode !== 0 || options.from === undefined) return;
    const kubeconfig = options.kubeconfig ?? findKubeconfig();
    process.exitCode = await writeVisit({ kubeconfig }, { drive: options.from });
  });
}

/** A drive for a new machine also has the join file. */
function withDrive(options: Options): Options {
  if (options.from === undefined) return options;
  const joinFile = resolve(options.from, DRIVE_PATHS.joinFile);
  const usesIt = options.hub === undefined && existsSync(joinFile);
  return { ...(usesIt && { join: joinFile }), ...options, drive: directorySource(resolve(options.from)) };
}

function imageOf({ image }: Options): string {
  if (image !== undefined) return image;
  throw new AppError("usage", "only a release knows the image of the agent", {
    fix: `build one, and name it with --image, as in registry.example.com/skerry-agent:${VERSION}; to try Skerry without an image, use \`skerry-agent run --join FILE --context NAME\``,
  });
}

async function install(kube: Kube, options: Options, network: KnownNetwork): Promise<number> {
  for (const line of await checkEarlierSite(kube, options)) warn(line);
  const { repairFailover, setUpFailover } = await import("../install/set-up-failover.ts");
  const repairs = await repairFailover(kube, systemClock);
  for (const line of repairs) say(line);
  const enableFailover = (): Promise<string[]> => setUpFailover(kube, systemClock, options.within);
  const present = await readPresent(kube, systemClock);
  if (options.ifMissing === true && isInstalled(present)) {
    if (Object.keys(network.options).length > 0)
      warn("The agent keeps its network settings. To change them, leave out --if-missing.");
    if (options.deleteImages !== undefined) warn("The agent keeps its rights. To change them, leave out --if-missing.");
    const changes = [...(await setUpImages(kube, options)), ...(await enableFailover())];
    for (const line of changes) say(line);
    if (changes.length + repairs.length === 0) say("An agent is installed here. Nothing was changed.");
    return 0;
  }
  const image = imageOf(options);
  requireNodeOfSite(present);
  // A site that never joined has no join file. Its configuration has everything except the address
  // of the hub.
  const known = options.join === undefined ? present.configured : null;
  const signed = signedSettingsIn(await kube.get(SECRET));
  const stored = present.network.variables;
  const source = await openInstallSource({ ...known, ...options }, { ...network, stored, signed });
  if (source.distrust !== null) warn(formatError(source.distrust));
  const bundles = present.site === null ? source.bundles : await bundlesOfSite(kube, source, options);
  const chosen = options.rights ?? present.chosenRights;
  const wanted = wantedBy(
    { ...source, bundles },
    image,
    chosen,
    options.deleteImages ?? (present.deletesImages || undefined),
  );
  const plan = planInstall(present, wanted);
  for (const line of notesOnRights(source, wanted)) say(line);
  if (chosen === "fixed") for (const line of await removeRights(kube, followRights())) say(line);
  if (!follows(source, chosen) && !wanted.deletesImages)
    for (const line of await removeRights(kube, cleanupRights())) say(line);
  for (const line of await applyObjects(kube, plan.prepare, systemClock)) say(line);
  const moved = await applyObjects(kube, await hubAddressObjects(kube, source.hub), systemClock);
  if (moved.length > 0) say(`If its hub does not answer, the agent now asks ${source.hub} for a newer root.`);
  for (const line of await setUpImages(kube, options)) say(line);
  if (source.connector.proxyFor(new URL(source.hub)) !== null) for (const line of await remindOfProxy(kube)) warn(line);
  if (!(await isImageUsable(kube, plan, image, options))) return 3;
  for (const line of await applyInstall(kube, plan, systemClock)) say(line);
  const hasSettings = Object.keys(source.variables).length > 0;
  if (hasSettings)
    say(`The agent has these network settings: ${describeNetwork(nextNetwork(present.network, source.variables))}.`);
  if (hasSettings && Object.keys(signed).length > 0)
    say(`Its signed settings take precedence while they work: ${describeSettings(signed)}.`);
  if (plan.acting !== AGENT_NAME) {
    if (hasSettings && !(await comesUp(kube, options))) return 3;
    for (const line of await enableFailover()) say(line);
    say(`Bundles upgrade this agent (${plan.acting}), so it keeps its image.`);
    return 0;
  }
  if (await comesUp(kube, options)) {
    for (const line of await enableFailover()) say(line);
    say(options.from === undefined ? nextSteps(present.site, source) : "The agent is up.");
    return 0;
  }
  if (plan.fallback !== null) {
    warn("Rolling back to the image that worked before.");
    await applyObjects(kube, [plan.fallback], systemClock);
    if (await comesUp(kube, options)) warn("The agent is up again, with its old image.");
  }
  return 3;
}

async function setUpImages(kube: Kube, { images }: Options): Promise<string[]> {
  return images === undefined ? [] : await setUpNode(kube, resolve(images), systemClock);
}

/** Only a person knows whether the node will come back with the data of the site. */
function requireNodeOfSite({ volume, site }: Present): void {
  if (volume.state !== "node-down" || site === null) return;
  throw new AppError("kube", `the data of site ${site} is on the node ${volume.node}, which is not ready`, {
    fix: `start that node. If it is gone or has another name now, run \`kubectl delete node ${volume.node}\` and this command again`,
  });
}

async function isImageUsable(kube: Kube, { check }: InstallPlan, image: string, { within }: Options): Promise<boolean> {
  if (check === null) return true;
  warn(`waiting: the node downloads and tries ${image}`);
  const problem = await checkImage(kube, check, systemClock, within);
  if (problem !== null)
    warn(`The image ${image} does not start: ${problem}\nThe agent stays as it is. Check --image, and try again.`);
  return problem === null;
}

async function comesUp(kube: Kube, { within }: Options): Promise<boolean> {
  const problem = await waitUntilUp(kube, systemClock, within, (reason) => warn(`waiting: ${reason}`));
  if (problem !== null)
    warn(`The agent is not up yet: ${problem}\nIts log: kubectl -n skerry-system logs deployment/skerry-agent`);
  return problem === null;
}

/** A repair must continue even if the site record cannot be read. */
async function bundlesOfSite(
  kube: Kube,
  { root, bundles, connector }: InstallSource,
  { drive }: Options,
): Promise<readonly string[]> {
  if (bundles.includes("*")) return bundles;
  try {
    return [...bundles, ...(await siteBundles(kube, root, connector, drive))];
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    warn(
      `The agent gets rights only for the bundles of its join file. Its site record cannot be read: ${formatError(error)}`,
    );
    return bundles;
  }
}

function follows({ root }: InstallSource, chosen: AgentRights | undefined): boolean {
  return (chosen ?? root.document.rights) === "follow";
}

/** `deleteImages` is undefined if nobody has chosen. */
function wantedBy(
  source: InstallSource,
  image: string,
  chosenRights: AgentRights | undefined,
  deleteImages: boolean | undefined,
): Wanted {
  const delegations = delegationsFor(source.root.document, source.bundles);
  const isFollowing = follows(source, chosenRights);
  if (isFollowing && deleteImages === false) {
    throw new AppError("usage", "an agent that follows the root grants itself the right to delete its images", {
      fix: "add --rights fixed, or leave out --no-delete-images",
    });
  }
  const deletesImages = deleteImages === true;
  const rights = isFollowing
    ? [...rbacToFollow(delegations).objects, ...followRights()]
    : [...rbacFor(delegations, []).objects, ...(deletesImages ? cleanupRights() : [])];
  return { files: source.files, variables: source.variables, image, rights, chosenRights, deletesImages };
}

function notesOnRights(source: InstallSource, { chosenRights, deletesImages }: Wanted): string[] {
  if (follows(source, chosenRights)) return [FOLLOWS];
  return deletesImages ? [DELETES_IMAGES] : [];
}

async function printObjects(image: string, options: Options, network: KnownNetwork): Promise<void> {
  const source = await openInstallSource(options, network);
  const { notes } = rbacFor(delegationsFor(source.root.document, source.bundles), []);
  const wanted = wantedBy(source, image, options.rights, options.deleteImages);
  const { prepare, apply } = planInstall(EMPTY_CLUSTER, wanted);
  say(yamlOf([...prepare, ...apply], [...notesOnRights(source, wanted), ...notes]).trimEnd());
}

function nextSteps(site: string | null, { hub, batch, site: wanted }: InstallSource): string {
  if (site !== null) return `The agent of site ${site} is up.`;
  const accept =
    batch === null
      ? `skerry site accept ${wanted} --words "..." --from sites.csv`
      : `skerry site accept --batch ${batch}`;
  return `The agent is up, and asks ${hub} to join the fleet.
Next, the operator runs: ${accept}
If this machine replaces another one: skerry site replace ${wanted ?? "SITE"}${batch === null ? ' --words "..."' : ""}
What the agent waits for${batch === null ? ", and its eight words" : ""}:
  ${inAgentPod("status")}`;
}

function writeK3sFile(file: string, image: string, options: Options, network: KnownNetwork): void {
  const { join, rights, deleteImages, images } = options;
  if (join === undefined) throw new AppError("usage", "--k3s needs a join file: give --join");
  const { text: joinFile, variables } = splitJoinFile(join, network);
  const objects = k3sManifest({
    joinFile,
    image,
    proxy: variables,
    args: [
      ...(rights === undefined ? [] : ["--rights", rights]),
      ...(deleteImages === true ? ["--delete-images"] : []),
      ...(images === undefined ? [] : ["--images", images]),
    ],
    hostFolders: images === undefined ? [] : [images, dirname(K3S_REGISTRIES)],
  });
  const notes = ["Installs the Skerry agent where there is none. Has a secret: only root may read this file."];
  try {
    writeFileSync(file, yamlOf(objects, notes), { mode: 0o600 });
  } catch (cause) {
    throw new AppError("storage", `cannot write the file: ${formatError(cause)}`, { where: file, cause });
  }
  say(`${file}: put it into /var/lib/rancher/k3s/server/manifests. k3s installs the agent at its next start.`);
}

function yamlOf(objects: readonly KubeObject[], notes: readonly string[]): string {
  const comments = notes.map((note) => `# ${note}\n`).join("");
  return comments + objects.map((object) => dump(object, { lineWidth: 100, noRefs: true })).join("---\n");
}

function warn(text: string): void {
  process.stderr.write(`${text}\n`);
}

function say(text: string): void {
  process.stdout.write(`${text}\n`);
}
