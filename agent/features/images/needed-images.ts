import { formatRef, type JsonObject, objectAt, objectsAt, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { imagesIn } from "../../../shared/render/images.ts";
import { podTemplatesOf } from "../../../shared/render/pod-template.ts";
import type { RenderedBundle, RenderedObject } from "../../../shared/render/render.ts";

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

type Version = Pick<RenderedBundle, "objects" | "actionJobs" | "drift" | "overlooked">;

/**
 * Leaves out objects that start no Pod. The image of a volume counts like that of a container,
 * because a holder runs no code of its images.
 */
export function neededImages(version: Version): WorkloadImages[] {
  return [...version.objects, ...version.actionJobs].flatMap(({ object }) => {
    const { kind, namespace } = refOf(object);
    if (namespace === "" || kind === "PodTemplate" || objectAt(object, "spec")["replicas"] === 0) return [];
    return podTemplatesOf(object).flatMap((template) => {
      const { spec } = template;
      const images = imagesIn(template).map(({ image }) => image);
      if (images.length === 0) return [];
      const placement = Object.fromEntries(Object.entries(spec).filter(([key]) => PLACEMENT_FIELDS.has(key)));
      return [{ namespace, images, placement, login: loginOf(spec, namespace, version) }];
    });
  });
}

/** As in Kubernetes, the pull secrets of the service account apply if the Pod names none. */
function loginOf(spec: JsonObject, namespace: string, { objects, drift, overlooked }: Version): RegistryLogin {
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
  // If another program may refresh the login, the kubelet gets both Secrets, and tries each.
  const isLeftToCluster = (secret: RenderedObject | undefined): boolean =>
    secret === undefined ||
    drift !== "correct" ||
    overlooked.get(formatRef(secret.ref))?.ignored.some(([field]) => field === "data" || field === "stringData") ===
      true;
  return {
    account: bundledAccount === undefined && names.length === 0 ? account : "default",
    secrets: names.filter((name) => isLeftToCluster(find("Secret", name))),
    bundled: names.flatMap((name) => find("Secret", name) ?? []),
  };
}
