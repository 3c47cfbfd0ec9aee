import type { Kube } from "../../../agent/kube/kube.ts";
import {
  formatRef,
  isJsonObject,
  type Json,
  type KubeObject,
  objectAt,
  objectsAt,
  refOf,
} from "../../../shared/kubernetes/kube-object.ts";
import { samplesFor } from "./samples.ts";

/**
 * Kubernetes chooses these values, so they differ between any two clusters. It names a claim's
 * provisioner only if it sees the claim before the played provisioner does.
 */
const CHOSEN =
  /^(?:status|uid|resourceVersion|generation|creationTimestamp|managedFields|clusterIPs|nodePort|nodeName|volumeName|.*\/storage-provisioner|deployment.kubernetes.io\/revision|deprecated.daemonset.template.generation)$/;

/** The position of a variable that a controller has added is kept data. */
function byName(variables: Json | undefined): Json {
  return objectsAt({ variables: variables ?? [] }, "variables").toSorted((a, b) =>
    String(a["name"]).localeCompare(String(b["name"])),
  );
}

/** Reads the objects of all samples that exist, and all volume claims. */
export async function readSamples(kube: Kube, unique: string, kinds = /./): Promise<KubeObject[]> {
  const refs = samplesFor(unique).map(({ object }) => refOf(object));
  const claims = await kube.list({ apiVersion: "v1", kind: "PersistentVolumeClaim" }, { namespace: `${unique}-shop` });
  const wanted = refs.filter(({ kind }) => kind !== "PersistentVolumeClaim" && kinds.test(kind));
  const found = await Promise.all(wanted.map((ref) => kube.get(ref).catch(() => null)));
  return [...claims.objects, ...found.filter((object) => object !== null)];
}

/** Maps each field of these named values to its value, after `normalize` has edited their JSON. */
export function fieldsOfValues(
  values: readonly (readonly [string, Json])[],
  normalize: (text: string) => string,
): Map<string, string> {
  const fields = new Map<string, string>();
  const add = (path: string, value: Json): void => {
    if (!Array.isArray(value) && !isJsonObject(value)) return void fields.set(path, String(value));
    for (const [key, inner] of Object.entries(value)) {
      const isChosen = CHOSEN.test(key) || (key === "clusterIP" && inner !== "None");
      if (!isChosen) add(`${path}/${key}`, key === "env" ? byName(inner) : (inner ?? null));
    }
  };
  for (const [name, value] of values) {
    const text = normalize(JSON.stringify(value)).replaceAll(/kube-api-access-\w+/g, "token");
    add(`${normalize(name)} `, JSON.parse(text));
  }
  return fields;
}

/** Maps each field of a site's objects to its value. The Pods of workloads count with what they run. */
export async function fieldsOf(kube: Kube, unique: string): Promise<Map<string, string>> {
  const values = (await readSamples(kube, unique)).map((object): [string, Json] => [formatRef(refOf(object)), object]);
  const { objects } = await kube.list(
    { apiVersion: "v1", kind: "Pod" },
    { namespace: `${unique}-shop`, labels: "app" },
  );
  for (const [app, pods] of Map.groupBy(objects, ({ metadata }) => String(objectAt(metadata, "labels")["app"]))) {
    const runs = pods.map((pod) => {
      const { hostname = "", hostNetwork = false, serviceAccountName = "" } = objectAt(pod, "spec");
      const containers = objectsAt(objectAt(pod, "spec"), "containers").map(({ name, env }) => [name, byName(env)]);
      return JSON.stringify([hostname, hostNetwork, serviceAccountName, containers]);
    });
    values.push([`Pods of ${app}`, runs.toSorted()]);
  }
  return fieldsOfValues(values, (text) => text.replaceAll(unique, "u"));
}

/** Each rule stands for one entry of "What stays" in docs/reference/update-rules.md. */
function isKept(path: string, twin: ReadonlyMap<string, string>): boolean {
  const [object = "", field = ""] = path.split(" /");
  const isAdded = !twin.has(`${object} /kind`);
  // The played issuer has written a certificate into the Secret, which a new type would delete.
  if (object.startsWith("v1 Secret ")) return isAdded || field === "type";
  if (isAdded) return / (?:Namespace|PersistentVolume|PersistentVolumeClaim|CustomResourceDefinition) /.test(object);
  if (object.startsWith("v1 Pod ")) return /limit-ranger$|resources\/requests\/cpu$/.test(field);
  if (object.includes(" PersistentVolumeClaim ")) return field === "spec/resources/requests/storage";
  return object.includes(" CustomResourceDefinition doors.") && field.startsWith("spec/versions/1/") && !twin.has(path);
}

/** Lists the first fields of each object in which a site differs from its twin, apart from kept data. */
export function differences(site: ReadonlyMap<string, string>, twin: ReadonlyMap<string, string>): string[] {
  const paths = [...new Set([...site.keys(), ...twin.keys()])].filter(
    (path) => site.get(path) !== twin.get(path) && !isKept(path, twin),
  );
  return [...Map.groupBy(paths, (path) => path.split(" /")[0]).values()]
    .flatMap((ofObject) => ofObject.slice(0, 3))
    .map((path) => `${path} is ${site.get(path)?.slice(0, 150)}, and at the twin ${twin.get(path)?.slice(0, 150)}`);
}
