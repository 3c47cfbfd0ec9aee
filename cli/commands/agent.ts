import { Command } from "commander";
import { version as versionText } from "../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../shared/errors.ts";
import { pinnedDigest } from "../../shared/render/images.ts";
import { writeAgentBundle } from "../build/agent-bundle.ts";
import type { CliContext } from "../context.ts";
import { openRepository } from "../git/repository.ts";

export function agentCommand(context: CliContext): Command {
  const command = new Command("agent");
  command
    .command("bundle")
    .description("write bundles/agent/ for a version of the agent; then run `skerry release agent`")
    .requiredOption("--version <version>", "version of the agent, such as 1.2.0")
    .requiredOption("--image <image>", "its image with the digest: registry/skerry-agent:1.2.0@sha256:...")
    .action(async ({ version, image }: { version: string; image: string }) => {
      if (!versionText.safeParse(version).success)
        throw new AppError("usage", `${version} is not a version`, { fix: "write it as in 1.2.0" });
      if (pinnedDigest(image) === null) {
        throw new AppError("usage", "the image has no digest", {
          where: image,
          fix: "write it as in registry.example.com/skerry-agent:1.2.0@sha256:...",
        });
      }
      const { folder } = await openRepository(context.repo());
      context.print(await writeAgentBundle(folder, { version, image }, context.journal));
    });
  return command;
}
