/** The network settings of an installation are environment variables of the agent's Pod. */
import type { V1ConfigMap, V1Secret } from "@kubernetes/client-node";
import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { describeSettings, type NetworkSettings, NONE } from "../../shared/contract/documents/network-settings.ts";
import { AGENT_NAMESPACE } from "../../shared/contract/documents/root.ts";
import type { ProxyEnv } from "../../shared/http/proxy.ts";
import { PROXY_OBJECTS } from "../../shared/kubernetes/agent-deployment.ts";
import type { AsJson } from "../../shared/kubernetes/api-types.ts";
import { type KubeObject, objectAt } from "../../shared/kubernetes/kube-object.ts";
import {
  CA_VARIABLE,
  KEEPALIVE_VARIABLE,
  type NetworkVariables,
  overridden,
  PROXY_VARIABLES,
  variablesOf,
} from "../network/network-variables.ts";

export interface InstalledNetwork {
  variables: NetworkVariables;
  /**
   * Counts the changes. The Pod has this number too, so it restarts even if the installer that
   * stored the change was interrupted. A hash would let people guess the password.
   */
  revision: number;
}

export const NO_NETWORK: InstalledNetwork = { variables: {}, revision: 0 };
const REVISION_ANNOTATION = "skerry.dev/network";

/** The installer's options come first, then its environment, and then the join file. */
export function givenVariables(
  options: NetworkSettings,
  env: ProxyEnv,
  ofJoinFile: NetworkSettings = {},
): NetworkVariables {
  const ofEnv = [...PROXY_VARIABLES, "NO_PROXY", CA_VARIABLE, KEEPALIVE_VARIABLE].flatMap((name) => {
    const value = env[name.toLowerCase()] || env[name];
    // The agent cannot use a SOCKS proxy, which is meant for other programs.
    return value && !(name === "ALL_PROXY" && /^socks/i.test(value)) ? [[name, value] as const] : [];
  });
  return [Object.fromEntries(ofEnv), variablesOf(options)].reduce(overridden, variablesOf(ofJoinFile));
}

export function nextNetwork(present: InstalledNetwork, given: NetworkVariables): InstalledNetwork {
  const variables = overridden(present.variables, given);
  return equalJson(variables, present.variables) ? present : { variables, revision: present.revision + 1 };
}

/** `objects` are the ConfigMaps and then the Secrets of the agent's namespace. */
export function networkIn(objects: readonly KubeObject[]): InstalledNetwork {
  const own = objects.filter(({ metadata }) => metadata.name === PROXY_OBJECTS);
  const entries = own.flatMap((object) =>
    Object.entries(objectAt(object, "data")).map(([name, value]) => {
      return [name, Buffer.from(String(value), object.kind === "Secret" ? "base64" : "utf8").toString()] as const;
    }),
  );
  const revisions = own.map(({ metadata }) => Number(objectAt(metadata, "annotations")[REVISION_ANNOTATION]) || 0);
  return { variables: Object.fromEntries(entries), revision: Math.max(0, ...revisions) };
}

export function revisionAnnotation({ revision }: InstalledNetwork): Record<string, string> {
  return revision === 0 ? {} : { [REVISION_ANNOTATION]: String(revision) };
}

/**
 * Only values with a login go into the Secret. The Secret comes first, so that a password that
 * moves there is never lost.
 */
export function networkObjects(network: InstalledNetwork): KubeObject[] {
  const annotations = revisionAnnotation(network);
  const metadata = { name: PROXY_OBJECTS, namespace: AGENT_NAMESPACE, ...(network.revision > 0 && { annotations }) };
  const logins = loginsOf(network);
  const secret = Object.fromEntries(logins.map(([name, value]) => [name, Buffer.from(value).toString("base64")]));
  const data = { ...network.variables, ...Object.fromEntries(logins.map(([name]) => [name, ""])) };
  const configMap = { apiVersion: "v1", kind: "ConfigMap", metadata, data } satisfies AsJson<V1ConfigMap>;
  if (Object.keys(data).length === 0) return [configMap];
  return [{ apiVersion: "v1", kind: "Secret", metadata, data: secret } satisfies AsJson<V1Secret>, configMap];
}

/**
 * Restarts the Deployment of a bundle. The agent leaves the annotation alone, because its bundle
 * does not have it.
 */
export function restartObject(deployment: string, network: InstalledNetwork): KubeObject {
  const template = {
    ...(network.revision > 0 && { metadata: { annotations: revisionAnnotation(network) } }),
    spec: { containers: [{ name: "agent" }] },
  };
  const metadata = { name: deployment, namespace: AGENT_NAMESPACE };
  return { apiVersion: "apps/v1", kind: "Deployment", metadata, spec: { template } };
}

function loginsOf({ variables }: InstalledNetwork): [name: string, value: string][] {
  return Object.entries(variables).filter(([, value]) => value.includes("@"));
}

export function describeNetwork({ variables }: InstalledNetwork): string {
  const { NO_PROXY: noProxy = "", [CA_VARIABLE]: ca = "", [KEEPALIVE_VARIABLE]: keepalive = "" } = variables;
  const proxy = PROXY_VARIABLES.map((name) => variables[name]).find(Boolean) ?? NONE;
  return describeSettings({ proxy, noProxy, ca, keepalive });
}
