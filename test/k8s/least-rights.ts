import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { rbacFor } from "../../agent/rights/rbac-rules.ts";
import { AGENT_NAMESPACE, type Delegation } from "../../shared/contract/documents/root.ts";
import type { KubeObject } from "../../shared/kubernetes/kube-object.ts";
import { ask, type Cluster } from "../lab/demo/cluster.ts";
import type { Undo } from "../lab/demo/undo.ts";

const RBAC = "/apis/rbac.authorization.k8s.io/v1";
const TOKEN_SECONDS = 6 * 3600;

/**
 * The same cluster, for an agent with exactly the rights that `skerry-agent rbac` grants. `account`:
 * another one for each test, because they share the cluster.
 */
export async function withLeastRights(
  cluster: Cluster,
  delegations: readonly Delegation[],
  undo: Undo,
  account = "skerry-agent-least",
): Promise<Cluster> {
  const made = async (path: string, object: object) => {
    const { status, body } = await ask(cluster, "POST", path, object, "application/json");
    if (status >= 300 && status !== 409) throw new Error(`${path}: ${status} ${JSON.stringify(body)}`);
    return body;
  };
  for (const name of new Set([AGENT_NAMESPACE, ...delegations.flatMap(({ namespaces }) => namespaces)]))
    await made("/api/v1/namespaces", { metadata: { name } });
  const accounts = `/api/v1/namespaces/${AGENT_NAMESPACE}/serviceaccounts`;
  await made(accounts, { metadata: { name: account } });
  // Agents that other tests install use the original name.
  const objects = rbacFor(delegations, []).objects.filter(({ kind }) => kind !== "Namespace");
  const text = JSON.stringify(objects).replaceAll('"name":"skerry-agent"', `"name":"${account}"`);
  for (const object of JSON.parse(text) as KubeObject[]) await made(pathOf(object), object);
  const request = await made(`${accounts}/${account}/token`, { spec: { expirationSeconds: TOKEN_SECONDS } });
  const dir = mkdtempSync(join(tmpdir(), "skerry-least-"));
  undo.add(() => rmSync(dir, { recursive: true, force: true }));
  const agentTokenFile = join(dir, "token");
  writeFileSync(agentTokenFile, String((request["status"] as { token?: string })?.token), { mode: 0o600 });
  return { ...cluster, agentTokenFile };
}

function pathOf({ kind, metadata }: KubeObject): string {
  const where = metadata["namespace"] === undefined ? "" : `/namespaces/${String(metadata["namespace"])}`;
  return `${RBAC}${where}/${kind.toLowerCase()}s`;
}
