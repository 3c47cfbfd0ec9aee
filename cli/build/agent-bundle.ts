import { join } from "node:path";
import { dump } from "js-yaml";
import { AppError } from "../../shared/errors.ts";
import { agentDeployment, deploymentNameOf } from "../../shared/kubernetes/agent-deployment.ts";
import type { Journal } from "../../shared/ports.ts";
import { schemaComment } from "../sign/editor-schemas.ts";
import { readTextOrEmpty, writeJournaled } from "../sign/signed-files.ts";

const FOLDER = "bundles/agent";
const VERSION_LINE = /^version:.*$/m;

/**
 * Writes `bundles/agent/` for one version of the agent, and returns the paths. An existing
 * bundle.yaml keeps everything but its version.
 */
export async function writeAgentBundle(
  repository: string,
  { version, image }: { version: string; image: string },
  journal: Journal,
): Promise<string[]> {
  const [bundleFile, manifestFile] = [`${FOLDER}/bundle.yaml`, `${FOLDER}/manifests/agent.yaml`];
  const existing = await readTextOrEmpty(join(repository, bundleFile));
  if (existing !== "" && !VERSION_LINE.test(existing))
    throw new AppError("schema", "has no line `version: ...`", {
      where: bundleFile,
      fix: "add it, or delete the file",
    });
  const text =
    existing === ""
      ? schemaComment(repository, FOLDER, "bundle") + bundleYaml(version)
      : existing.replace(VERSION_LINE, `version: ${version}`);
  const deployment = agentDeployment({ name: deploymentNameOf(version), image });
  const manifest = `# Written by \`skerry agent bundle\`.\n${dump(deployment, { lineWidth: 100 })}`;
  await writeJournaled(join(repository, manifestFile), manifest, journal);
  await writeJournaled(join(repository, bundleFile), text, journal);
  return [manifestFile, bundleFile];
}

function bundleYaml(version: string): string {
  return `kind: BundleSource/v1
name: agent
version: ${version}
content: { manifests: manifests }
scope: [{ sites: {} }]

# The new agent must pass its trial, and then its probation, each for holdFor. While neither agent
# reaches the hub or a source, the deadline of the trial starts again.
health: { holdFor: 1m, deadline: 30m }

# The Deployment of the old version goes, and it is all that the bundle has.
prune: { share: 100% }
`;
}
