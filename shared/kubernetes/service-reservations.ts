import { formatRef, groupKindOf, type KubeObject, type LiveView, objectAt, objectsAt, refOf } from "./kube-object.ts";

/**
 * Lists the node ports and addresses that only one Service in a cluster can have, such as
 * `node port 31883`.
 */
export function serviceReservationsOf(object: KubeObject): string[] {
  if (groupKindOf(object) !== "Service") return [];
  const spec = objectAt(object, "spec");
  const ports = [...objectsAt(spec, "ports").map(({ nodePort }) => nodePort), spec["healthCheckNodePort"]];
  const addresses = [spec["clusterIP"], spec["clusterIPs"]].flat();
  const reserved = [
    ...ports.flatMap((port) => (typeof port === "number" && port > 0 ? [`node port ${port}`] : [])),
    ...addresses.flatMap((ip) => (typeof ip === "string" && ip !== "" && ip !== "None" ? [`address ${ip}`] : [])),
  ];
  return [...new Set(reserved)];
}

/** Finds the bundle's other Services that occupy a node port or address that `wanted` asks for. */
export function servicesInTheWay(
  wanted: KubeObject,
  bundle: string,
  live: LiveView,
): { name: string; claim: string }[] {
  const reserved = serviceReservationsOf(wanted);
  if (reserved.length === 0) return [];
  const own = formatRef(refOf(wanted));
  return [...live.objects].flatMap(([name, observed]) => {
    const claim = observed.serviceReservations?.find((each) => reserved.includes(each));
    return claim === undefined || name === own || observed.bundle !== bundle ? [] : [{ name, claim }];
  });
}
