import { ApiException, AppsV1Api, CoreV1Api, type KubeConfig, type V1Deployment } from "@kubernetes/client-node";
import { STUCK_LABEL, STUCK_VALUE } from "./stages.ts";

/** A Deployment. The pods of a `stuck` one never become ready. */
export function deployment(name: string, replicas: number, image: string, stuck: boolean): V1Deployment {
  const labels: Record<string, string> = { app: name };
  if (stuck) labels[STUCK_LABEL] = STUCK_VALUE;
  return {
    metadata: { name },
    spec: {
      replicas,
      selector: { matchLabels: { app: name } },
      template: { metadata: { labels }, spec: { containers: [{ name: "main", image }] } },
    },
  };
}

export function apis(user: KubeConfig): { apps: AppsV1Api; core: CoreV1Api } {
  return { apps: user.makeApiClient(AppsV1Api), core: user.makeApiClient(CoreV1Api) };
}

/** Checks that all replicas have the newest template and are available. */
export function isComplete({ spec, status, metadata }: V1Deployment): boolean {
  const replicas = spec?.replicas ?? 1;
  return (
    status?.observedGeneration === metadata?.generation &&
    status?.updatedReplicas === replicas &&
    status?.replicas === replicas &&
    status?.availableReplicas === replicas
  );
}

export async function isGone(read: Promise<unknown>): Promise<boolean> {
  return await read.then(
    () => false,
    (error: unknown) => {
      if (error instanceof ApiException && error.code === 404) return true;
      throw error;
    },
  );
}
