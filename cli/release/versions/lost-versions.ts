import { AppError } from "../../../shared/errors.ts";
import { isHigherVersion } from "../../../shared/semver.ts";
import { askHub } from "../../agents/ask-hub.ts";
import { type BundleSource } from "../../build/bundle-source.ts";
import { Checkout } from "../../checkout/checkout.ts";
import { type RolloutOfBundle } from "../../checkout/rollout-files.ts";
import { type CliContext } from "../../context.ts";
import { gitText } from "../../git/run-git.ts";

/**
 * Throws `equivocation` if a version was rolled out, but the bundle's branch no longer has it. A
 * release would then sign a number a second time, and sites would refuse or ignore its content.
 */
export async function refuseLostVersions(
  context: CliContext,
  { repository }: Checkout,
  { name, version, epoch }: BundleSource,
  rollouts: readonly RolloutOfBundle[],
  taken: readonly string[],
): Promise<void> {
  for (const { deployed } of rollouts) {
    if (deployed === null || taken.includes(deployed)) continue;
    // The numbers begin again in a new epoch.
    if (epoch !== undefined && epoch > 1 && isHigherVersion(version, deployed)) continue;
    if (!(await wasRolledOut(context, repository.folder, name, deployed))) continue;
    throw new AppError(
      "equivocation",
      `${name} ${deployed} was rolled out, but the branch bundles/${name} no longer has it`,
      {
        where: repository.origin,
        fix: `restore the branch at the Git server, or run \`git push origin origin/bundles/${name}:refs/heads/bundles/${name}\` in a clone that still has it. If none has, raise the epoch of the delegation in the root, and write that \`epoch\` and a higher \`version\` into bundle.yaml`,
      },
    );
  }
}

/** A rollout file may also name a version before that version is published for the first time. */
async function wasRolledOut(context: CliContext, folder: string, name: string, version: string): Promise<boolean> {
  const subject = `Roll out ${name} ${version.replaceAll(/[.+]/g, "[$&]")}$`;
  if ((await gitText(folder, ["rev-list", "-1", `--grep=${subject}`, "HEAD", "--"])) !== "") return true;
  return await askHub(context, async (hub) =>
    (await hub.rollouts({ last: 1 })).runs.some((run) => run.bundle === name && run.version === version),
  );
}
