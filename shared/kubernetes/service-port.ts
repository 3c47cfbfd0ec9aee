import { type Json, type KubeObject, objectAt, objectsAt } from "./kube-object.ts";

/**
 * Finds the port to which a health check may send requests. The Service must select Pods, because
 * any other Service can lead to an address outside the cluster.
 */
export function servicePort(
  service: KubeObject,
  port: number | string,
): { port: number; targetPort: Json } | { problem: string } {
  const spec = objectAt(service, "spec");
  if (spec["type"] === "ExternalName") return { problem: "has the type ExternalName" };
  if (Object.keys(objectAt(spec, "selector")).length === 0) return { problem: "has no selector" };
  if (spec["clusterIP"] === "None") return { problem: "is headless" };
  const ports = objectsAt(spec, "ports").filter(({ protocol = "TCP" }) => protocol === "TCP");
  const found = ports.find((each) => each["port"] === port || each["name"] === port);
  if (found === undefined) return { problem: `has no TCP port ${port}` };
  return { port: Number(found["port"]), targetPort: found["targetPort"] ?? Number(found["port"]) };
}
