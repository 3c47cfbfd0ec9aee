import { type JsonObject, objectAt, objectsAt, refOf } from "../../shared/kubernetes/kube-object.ts";
import { containersOf, podTemplatesOf } from "../../shared/render/pod-template.ts";
import type { RenderedBundle, RenderedObject } from "../../shared/render/render.ts";

/** The images of one workload, and what decides where and how they are pulled. */
export interface WorkloadImages {
  namespace: string;
  images: readonly string[];
  /** The fields of the Pod's spec that select nodes. */
  placement: JsonObject;
  login: RegistryLogin;
}

export interface RegistryLogin {
  /** A service account of the cluster, which may add pull secrets. */
  account: string;
  /** The names of pull secrets that are expected to exist in the cluster. */
  secrets: readonly string[];
  /** Pull secrets that come with the version. The cluster does not have them yet. */
  bundled: readonly RenderedObject[];
}

const PLACEMENT_FIELDS: ReadonlySet<string> = new Set(["nodeName", "nodeSelector", "affinity", "tolerations"]);

/** Leaves out objects that start no Pod. */
export function neededImages({
  objects,
  actionJobs,
}: Pick<RenderedBundle, "objects" | "actionJobs">): WorkloadImages[] {
  return [...objects, ...actionJobs].flatMap(({ object }) => {
    const { kind, namespace } = refOf(object);
    if (namespace === "" || kind === "PodTemplate" || objectAt(object, "spec")["replicas"] === 0) return [];
    return podTemplatesOf(object).flatMap(({ spec }) => {
      const images = containersOf(spec).flatMap(({ container: { image } }) =>
        typeof image === "string" ? [image] : [],
      );
      if (images.length === 0) return [];
      const placement = Object.fromEntries(Object.entries(spec).filter(([key]) => PLACEMENT_FIELDS.has(key)));
      return [{ namespace, images, placement, login: loginOf(spec, namespace, objects) }];
    });
  });
}

/** As in Kubernetes, the pull secrets of the service account apply if the Pod names none. */
function loginOf(spec: JsonObject, namespace: string, objects: readonly RenderedObject[]): RegistryLogin {
  const find = (kind: string, name: string): RenderedObject | undefined =>
    objects.find(
      ({ ref }) => ref.apiVersion === "v1" && ref.kind === kind && ref.namespace === namespace && ref.name === name,
    );
  const account = String(spec["serviceAccountName"] || spec["serviceAccount"] || "default");
  const bundledAccount = find("ServiceAccount", account)?.object;
  const own = objectsAt(spec, "imagePullSecrets");
  const names = (own.length > 0 ? own : objectsAt(bundledAccount ?? {}, "imagePullSecrets")).map(({ name }) =>
    String(name),
  );
  return {
    account: bundledAccount === undefined && names.length === 0 ? account : "default",
    secrets: names.filter((name) => find("Secret", name) === undefined),
    bundled: names.flatMap((name) => find("Secret", name) ?? []),
  };
}
