/**
 * In the Helm chart, both hubs are ready, so the Service finds the leader by a label of its Pod.
 */
import { readFile } from "node:fs/promises";
import { AppError, messageOf } from "../../shared/errors.ts";

const LABEL = "skerry.dev/leader";
const TIMEOUT_MS = 10_000;

export interface HubPods {
  /** This is the address of the namespace's Pods at the API server. */
  url: string;
  /** The kubelet renews the token in this file. */
  tokenFile: string;
  own: string;
  others: readonly string[];
}

/** The leader also removes the label from the other Pods, because their node may be dead. */
export async function takeLeaderLabel(pods: HubPods): Promise<void> {
  await Promise.all([
    patchLabels(pods, pods.own, { [LABEL]: "true" }),
    ...pods.others.map((name) => patchLabels(pods, name, { [LABEL]: null })),
  ]);
}

/** Changes nothing, and throws `unreachable` if this Pod could not set its label. */
export async function checkLabelAccess(pods: HubPods): Promise<void> {
  await patchLabels(pods, pods.own, {});
}

async function patchLabels(pods: HubPods, name: string, labels: Record<string, string | null>): Promise<void> {
  try {
    const response = await fetch(`${pods.url}/${name}`, {
      method: "PATCH",
      headers: {
        authorization: `Bearer ${(await readFile(pods.tokenFile, "utf8")).trim()}`,
        "content-type": "application/merge-patch+json",
      },
      body: JSON.stringify({ metadata: { labels } }),
      signal: AbortSignal.timeout(TIMEOUT_MS),
    });
    const answer = await response.text();
    const isReplaced = response.status === 404 && name !== pods.own;
    if (!response.ok && !isReplaced) throw new Error(`the API server answered ${response.status} ${answer.trim()}`);
  } catch (cause) {
    // The error of `fetch` names a network failure only in its own cause.
    const reason = messageOf((cause as Error).cause ?? cause);
    throw new AppError(
      "unreachable",
      `the Pod ${name} cannot be labelled, so sites may not reach the leader: ${reason}`,
      {
        where: pods.url,
        cause,
        fix: "check that the chart's Role exists, and that network policies let this Pod reach the API server",
      },
    );
  }
}
