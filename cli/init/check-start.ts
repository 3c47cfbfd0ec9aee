import { join } from "node:path";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { AppError } from "../../shared/errors.ts";
import { refuseLostMain } from "../checkout/lost-main.ts";
import { findBlobs, objectId } from "../git/repository.ts";
import { gitText, gitTextOrNull } from "../git/run-git.ts";
import { readBytesOrNull, readTextOrEmpty } from "../sign/signed-files.ts";
import { type FleetSetup, rootYaml } from "./fleet-setup.ts";
import { FLEET_FILES, type FleetFolders } from "./write-fleet.ts";

/** Returns true if origin's `main` has a root as of the last fetch. */
export async function isSetUp(repository: string): Promise<boolean> {
  const [root = null] = await findBlobs(repository, ["refs/remotes/origin/main:root/1.json"]);
  return root !== null;
}

/** Returns the first root as sites read it. Publishing it is the last step of the set-up. */
export async function publishedRoot(repository: string): Promise<Buffer | null> {
  const [root = null] = await findBlobs(repository, ["refs/remotes/origin/trust:root/1.json"]);
  return root;
}

/**
 * Throws unless the repository and the private folder are empty, or contain only what an earlier
 * call with the same set-up wrote.
 */
export async function requireFreshStart({ repository, secrets }: FleetFolders, setup: FleetSetup): Promise<void> {
  if ((await objectId(repository, "refs/remotes/origin/main")) === null) await refuseLostMain(repository);
  const root = await readBytesOrNull(join(repository, "root/1.json"));
  const published = await publishedRoot(repository);
  if (published !== null && root?.equals(published) !== true) {
    throw new AppError("usage", "origin has published a root that this checkout does not have", {
      where: "trust root/1.json",
      fix: "finish the set-up in the checkout that made it, or use an empty repository for a new fleet",
    });
  }
  const hubConfig = await readTextOrEmpty(join(secrets, "hub/hub.yaml"));
  if (hubConfig !== "" && (root === null || !hubConfig.includes(sha256Hex(root)))) {
    throw new AppError("usage", `this machine has the keys of another fleet named ${setup.fleet}`, {
      where: secrets,
      fix: "choose another name with --fleet, or move this folder away",
    });
  }
  const draft = await readTextOrEmpty(join(repository, "root.yaml"));
  const isOwn = draft === rootYaml(setup);
  const hasKeys = (await readBytesOrNull(join(secrets, "hub/tls.pem"))) !== null;
  if ((draft !== "" && !isOwn) || (root !== null && !(isOwn && hasKeys))) {
    throw new AppError("usage", "this checkout has a root that was made in another way, or with other options", {
      where: root === null ? "root.yaml" : "root/1.json",
      fix: "repeat the options of the first run; to start again, use a new clone",
    });
  }
  if (!isOwn) await requireNoKeyFiles(repository);
  await requireMain(repository);
}

async function requireNoKeyFiles(repository: string): Promise<void> {
  for (const where of FLEET_FILES.filter((path) => path.startsWith("keys/"))) {
    if ((await readBytesOrNull(join(repository, where))) === null) continue;
    throw new AppError("usage", "a new key would replace this file", {
      where,
      fix: "move it away; to use keys of your own, write root.yaml and run `skerry root init`",
    });
  }
}

/** A branch without commits may have any name, because it is renamed later. */
async function requireMain(repository: string): Promise<void> {
  const commitOf = (ref: string) => gitTextOrNull(repository, ["rev-parse", "--verify", "--quiet", ref]);
  const [head, remote] = [await commitOf("HEAD"), await commitOf("refs/remotes/origin/main")];
  if (head !== null && (await gitText(repository, ["branch", "--show-current"])) !== "main") {
    throw new AppError("usage", "the hub reads the branch main, and this checkout is on another one", {
      where: repository,
      fix: "run `git switch main`, or rename the branch with `git branch --move main`",
    });
  }
  if (remote === null || (await gitTextOrNull(repository, ["merge-base", "--is-ancestor", remote, "HEAD"])) !== null)
    return;
  throw new AppError("usage", "main of origin has commits that this checkout does not have", {
    where: repository,
    fix: "run `git pull --rebase origin main`, and this command again",
  });
}
