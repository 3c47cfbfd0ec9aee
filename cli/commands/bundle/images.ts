import { existsSync } from "node:fs";
import { join } from "node:path";
import { Command } from "commander";
import { AppError } from "../../../shared/errors.ts";
import type { CliContext } from "../../context.ts";
import { formatBytes } from "../../features/images/image-mirror.ts";
import { unusedImageFiles } from "../../features/images/prune-images.ts";
import { type MirrorOptions, withImageMirror } from "../../features/images/version-images.ts";
import type { HubClient } from "../../hub-client.ts";
import { neededSteps } from "../../inspect/upgrade-steps.ts";
import { withHubAddress } from "../options.ts";

export function pruneImagesCommand(context: CliContext): Command {
  const command = new Command("prune-images")
    .description("delete the images of old versions from the hub's mirror; those that sites run stay")
    .option("--to <folder>", "delete them from this mirror folder instead")
    .option("--keep <number>", "versions of each bundle that keep their images", "4")
    .option("--dry-run", "show how much would be deleted, and change nothing");
  return withHubAddress(command).action(async (options: MirrorOptions & { keep: string; dryRun?: true }) => {
    if (!/^[1-9]\d*$/.test(options.keep))
      throw new AppError("usage", `--keep ${options.keep} is not a number of versions`, { fix: "give 1 or more" });
    // Skerry never writes this file, and cannot tell the layers of another tool from its own.
    if (options.to !== undefined && existsSync(join(context.path(options.to), "images/oci-layout"))) {
      throw new AppError("usage", "another tool keeps its images in images/ of this mirror, so nothing is deleted", {
        where: options.to,
        fix: "copy those images to another folder, and delete images/oci-layout",
      });
    }
    await withImageMirror(context, options, async (mirror, hub) => {
      const rule = { newest: Number(options.keep), inUse: await versionsInUse(hub), now: Date.now() };
      const unused = await unusedImageFiles(mirror, rule);
      for (const { path } of options.dryRun ? [] : unused) await mirror.remove(path);
      const bytes = formatBytes(unused.reduce((sum, { size }) => sum + size, 0));
      context.print(
        `${options.dryRun ? "would delete" : "deleted"} from ${mirror.name}: ${bytes} (files: ${unused.length})`,
      );
    });
  });
}

/**
 * Returns the versions that sites run, can roll back to or need as a step, and those that rollouts
 * deploy.
 */
async function versionsInUse(hub: HubClient | null): Promise<string[]> {
  if (hub === null) return [];
  const [fleet, { runs }] = [await hub.fleet(), await hub.rollouts({ last: 2 })];
  const running = fleet.sites.flatMap((site) =>
    site.runs.flatMap(({ digest, previous }) => [digest, previous ?? digest]),
  );
  // The last step of a rollout is its stable version, to which late sites catch up.
  const stables = new Map(fleet.upgrades?.steps.map((step) => [step.rollout, step])).values();
  const goals = [...runs, ...stables];
  return [...new Set([...running, ...goals.map(({ digest }) => digest), ...neededSteps(goals, fleet)])];
}
