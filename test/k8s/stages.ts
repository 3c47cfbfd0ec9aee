import { dump, loadAll } from "js-yaml";
import * as z from "zod/mini";
import { LOST } from "../lab/kube/pods.ts";

/** Pods with this label never become ready, here and in the lab. */
export const STUCK_LABEL = "skerry.dev/test";
export const STUCK_VALUE = "stuck";

const Stage = z.looseObject({
  kind: z.literal("Stage"),
  metadata: z.looseObject({ name: z.string() }),
  spec: z.looseObject({ selector: z.looseObject({ matchExpressions: z.array(z.unknown()) }) }),
});

/**
 * kwok's stages (YAML documents), where stuck pods and those of agents stay pending, and lost pods
 * stay Terminating. Throws where a document is not a stage, or pod-ready is missing.
 */
export function leavingOutStuckPods(stages: string): string {
  const parsed = loadAll(stages).map((document) => Stage.parse(document));
  const ready = parsed.find((stage) => stage.metadata.name === "pod-ready");
  if (ready === undefined) throw new Error("kwok's stages have no pod-ready");
  const key = `.metadata.labels["${STUCK_LABEL}"]`;
  ready.spec.selector.matchExpressions.push(
    { key, operator: "NotIn", values: [STUCK_VALUE] },
    // `agent-pods.ts` runs these.
    { key: ".metadata.labels.app", operator: "NotIn", values: ["skerry-agent"] },
  );
  const deletion = parsed.find((stage) => stage.metadata.name === "pod-delete");
  for (const [label, value] of Object.entries(LOST)) {
    const isNotLost = { key: `.metadata.labels["${label}"]`, operator: "NotIn", values: [value] };
    deletion?.spec.selector.matchExpressions.push(isNotLost);
  }
  return parsed.map((stage) => dump(stage)).join("---\n");
}
