import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { failurePolicyOf } from "../../shared/kubernetes/helm-releases.ts";
import { FIELD_MANAGER, type KubeObject, objectAt } from "../../shared/kubernetes/kube-object.ts";
import { isOurApply, managedFieldsEntries, withoutPaths } from "../../shared/kubernetes/managed-fields.ts";
import { journaled } from "../../shared/process/journaled.ts";
import { BUNDLE_LABEL } from "../../shared/render/render.ts";
import type { Step } from "../plan/apply-plan.ts";
import type { ApplyDeps } from "./apply-object.ts";
import { protectWithoutConfig } from "./failure-policy.ts";

const ONLY_LABEL = { "f:metadata": { "f:labels": { [`f:${BUNDLE_LABEL}`]: {} } } };

/** Returns the object as it is afterwards, or null if it is gone. The step can be repeated. */
export async function leaveToHelm(
  { ref, uid, part }: Extract<Step, { do: "leave" }>,
  { kube, journal, allow }: Pick<ApplyDeps, "kube" | "journal" | "allow">,
): Promise<KubeObject | null> {
  const live = await kube.get(ref);
  if (live?.metadata["uid"] !== uid) return null;
  const { apiVersion, kind, name, namespace } = ref;
  const bare = { apiVersion, kind, metadata: { name, uid, ...(namespace !== "" && { namespace }) } };
  const apply = async (object: KubeObject): Promise<KubeObject> => {
    const options = { manager: FIELD_MANAGER, force: true, dryRun: false };
    return (await journaled(journal, "kube.apply", () => kube.apply(object, options))).object;
  };
  if (part === "values") {
    await protectWithoutConfig(live, allow, kube);
    const labels = { [BUNDLE_LABEL]: objectAt(live.metadata, "labels")[BUNDLE_LABEL] ?? "" };
    const spec = { failurePolicy: failurePolicyOf(live) ?? null };
    return await apply({ ...bare, metadata: { ...bare.metadata, labels }, spec });
  }
  const entries = managedFieldsEntries(live);
  const ours = entries.find(isOurApply);
  let object = live;
  if (ours !== undefined && !equalJson(ours.fields, ONLY_LABEL)) {
    const fields = withoutPaths(ours.fields, [["metadata", "labels", BUNDLE_LABEL]]);
    const others = entries.filter((entry) => entry !== ours && entry.manager !== "helm").map(({ raw }) => raw);
    const split = [
      { ...ours.raw, manager: "helm", fieldsV1: fields },
      { ...ours.raw, fieldsV1: ONLY_LABEL },
    ];
    const ownership = { managedFields: [...others, ...split], dropAnnotations: [] };
    object = await journaled(journal, "kube.reown", () => kube.setManagedFields(live, ownership));
  }
  return part === "object" ? await apply(bare) : object;
}
