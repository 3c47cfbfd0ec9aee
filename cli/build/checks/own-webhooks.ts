import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import { labelSelector } from "../../../shared/contract/documents/schema-types.ts";
import { coversRequest, isGuard } from "../../../shared/kubernetes/admission.ts";
import { podLabelsOf, serversOf } from "../../../shared/kubernetes/called-services.ts";
import {
  apiGroupOf,
  type JsonObject,
  type KubeObject,
  objectAt,
  objectsAt,
  refOf,
} from "../../../shared/kubernetes/kube-object.ts";
import type { ObjectFile } from "../content/manifests.ts";

/**
 * Warns about each admission webhook that must approve its own server. A webhook with
 * `matchConditions` is skipped, because only an API server can evaluate them.
 */
export function ownWebhookWarnings(files: readonly ObjectFile[]): string[] {
  return files
    .filter(({ object }) => isGuard(object))
    .flatMap(({ object, where }) =>
      objectsAt(object, "webhooks").flatMap((webhook, index) => {
        if (webhook["failurePolicy"] === "Ignore" || objectsAt(webhook, "matchConditions").length > 0) return [];
        const server = serversOf({ ...object, webhooks: [webhook] }, files)
          .flatMap((found) => files[found]?.object ?? [])
          .find((each) => each.kind !== "Service" && checksWorkload(webhook, each, files));
        if (server === undefined) return [];
        const { kind, namespace, name } = refOf(server);
        return `${where(`/webhooks/${index}`)}: this webhook checks its own server, ${kind} ${namespace}/${name}, so it blocks the server's repair while the server is down. Exclude the server with \`namespaceSelector\` or \`objectSelector\``;
      }),
    );
}

function checksWorkload(webhook: JsonObject, workload: KubeObject, files: readonly ObjectFile[]): boolean {
  const { namespace, kind } = refOf(workload);
  const declared = files.find(({ object }) => object.kind === "Namespace" && object.metadata.name === namespace);
  const ofNamespace = {
    ...objectAt(declared?.object.metadata ?? {}, "labels"),
    "kubernetes.io/metadata.name": namespace,
  };
  if (!selects(objectAt(webhook, "namespaceSelector"), ofNamespace)) return false;
  const checksObject = coversRequest(webhook, "UPDATE", apiGroupOf(workload), `${kind.toLowerCase()}s`);
  const checksPods =
    coversRequest(webhook, "CREATE", "", "pods") ||
    (kind === "Deployment" && coversRequest(webhook, "CREATE", "apps", "replicasets"));
  const selector = objectAt(webhook, "objectSelector");
  return (
    (checksObject && selects(selector, objectAt(workload.metadata, "labels"))) ||
    (checksPods && selects(selector, podLabelsOf(workload)))
  );
}

function selects(selector: JsonObject, labels: JsonObject): boolean {
  const parsed = labelSelector.safeParse({ matchExpressions: [], ...selector });
  return parsed.success && matchesLabels(parsed.data, labels as Record<string, string>);
}
