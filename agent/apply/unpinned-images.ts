import { equalJson } from "../../shared/contract/documents/canonical-json.ts";
import { isJsonObject, type Json, type KubeObject } from "../../shared/kubernetes/kube-object.ts";
import type { ObjectPath } from "../../shared/kubernetes/managed-fields.ts";
import type { IgnoredFields } from "../../shared/render/ignored-fields.ts";

/**
 * Leaves the digest out of each image that has a rule with `only: digest`, if the cluster has the
 * same name and tag without a digest. Adding the digest would restart the Pods. Any other image is
 * replaced as usual.
 */
export function withUnpinnedImages(desired: KubeObject, live: KubeObject | null, rules?: IgnoredFields): KubeObject {
  return (rules?.digests ?? []).reduce((object, path) => unpinned(object, live, path) as KubeObject, desired);
}

function unpinned(wanted: Json, live: Json | undefined, [step, ...rest]: ObjectPath): Json {
  if (step === undefined) {
    return typeof wanted === "string" && wanted.replace(/@sha256:[0-9a-f]{64}$/, "") === live ? live : wanted;
  }
  if (typeof step === "string") {
    if (!isJsonObject(wanted) || !isJsonObject(live) || wanted[step] === undefined) return wanted;
    return { ...wanted, [step]: unpinned(wanted[step], live[step], rest) };
  }
  if (!Array.isArray(wanted) || !Array.isArray(live)) return wanted;
  // The cluster may have the containers in another order.
  const name = nameOf(step.item);
  return wanted.map((item, index) => {
    if (name === undefined) return equalJson(item, step.item) ? unpinned(item, live[index], rest) : item;
    return nameOf(item) === name
      ? unpinned(
          item,
          live.find((each) => nameOf(each) === name),
          rest,
        )
      : item;
  });
}

function nameOf(item: Json): Json | undefined {
  return isJsonObject(item) ? item["name"] : undefined;
}
