import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { dump } from "js-yaml";
import { AGENT_NAMESPACE } from "../../shared/contract/documents/root.ts";
import { AppError } from "../../shared/errors.ts";
import { writeDurably } from "../../shared/files/write-durably.ts";
import { isAgentDeployment } from "../../shared/kubernetes/agent-deployment.ts";
import { formatRef, refOf } from "../../shared/kubernetes/kube-object.ts";
import { shellLine } from "../../shared/shell-line.ts";
import { ownerOf, parseSecret, SECRET } from "../identity/backup-secret.ts";
import { readJoinFile } from "../join/read-config.ts";
import type { Kube } from "../kube/kube.ts";
import { findKubeconfig, withCluster } from "./open-cluster.ts";

interface Options {
  join?: string;
  context?: string;
  kubeconfig?: string;
}

/** The usual delays spread the connections of thousands of sites. Here a person waits for one. */
const RECONNECT = { within: "0s", atMost: "5s" };

/**
 * Writes the configuration of an agent that runs outside its cluster, and returns its path. The
 * current context is never used, because on a laptop it is often that of a production cluster.
 */
export async function setUpOutside({ join: joinFile, context, kubeconfig: named }: Options): Promise<string> {
  if (joinFile === undefined) {
    throw new AppError("usage", "the agent has no configuration", {
      fix: "give --config <file>, or --join <file> and --context <name>",
    });
  }
  if (context === undefined) {
    throw new AppError("usage", "--join needs the name of the cluster that the agent may change", {
      fix: "add --context NAME; `kubectl config get-contexts` lists the names",
    });
  }
  const { reconnect = RECONNECT } = readJoinFile(joinFile).agent;
  const kubeconfig = resolve(named ?? findKubeconfig());
  const folder = `${resolve(joinFile).replace(/\.ya?ml$/, "")}.agent`;
  const refuseOtherAgent = async (kube: Kube): Promise<void> => {
    const other = await findOtherAgent(kube, join(folder, "report.key"));
    if (other === null) return;
    const uninstall = shellLine("skerry-agent", "uninstall", "--kubeconfig", kubeconfig, "--context", context);
    throw new AppError(
      "config",
      `the cluster already has an agent (${other}), whose rights this one would overwrite; nothing was changed`,
      {
        where: `context ${context}`,
        fix: `name another cluster; if that agent is left from an earlier trial, remove it with \`${uninstall}\``,
      },
    );
  };
  await withCluster(kubeconfig, refuseOtherAgent, context);
  const file = join(folder, "agent.yaml");
  const config = { join: `../${basename(joinFile)}`, dataDir: ".", kube: { kubeconfig, context }, reconnect };
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  writeDurably(file, `# \`skerry-agent run --join\` writes this file at each start.\n${dump(config)}`);
  return file;
}

/** An agent outside the cluster has no Deployment, and shows only by the backup of its keys. */
async function findOtherAgent(kube: Kube, ownKeyFile: string): Promise<string | null> {
  const { objects } = await kube.list({ apiVersion: "apps/v1", kind: "Deployment" }, { namespace: AGENT_NAMESPACE });
  const deployment = objects.map(refOf).find(isAgentDeployment);
  if (deployment !== undefined) return formatRef(deployment);
  const secret = await kube.get(SECRET);
  if (secret === null) return null;
  const owner = ownerOf(secret);
  if (owner === null) return formatRef(SECRET);
  const backup = parseSecret(secret, owner);
  const isOwn =
    "kept" in backup && existsSync(ownKeyFile) && backup.kept.reportKey === readFileSync(ownKeyFile, "utf8");
  return isOwn ? null : `site ${owner.site} of fleet ${owner.fleet}`;
}
