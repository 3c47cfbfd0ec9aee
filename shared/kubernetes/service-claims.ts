import { formatRef, groupKindOf, type KubeObject, type LiveView, objectAt, objectsAt, refOf } from "./kube-object.ts";

/** What only one Service of a cluster can have, such as `node port 31883`. */
export function serviceClaimsOf(object: KubeObject): string[] {
  if (groupKindOf(object) !== "Service") return [];
  const spec = objectAt(object, "spec");
  const ports = [...objectsAt(spec, "ports").map(({ nodePort }) => nodePort), spec["healthCheckNodePort"]];
  const addresses = [spec["clusterIP"], spec["clusterIPs"]].flat();
  const claims = [
    ...ports.flatMap((port) => (typeof port === "number" && port > 0 ? [`node port ${port}`] : [])),
    ...addresses.flatMap((ip) => (typeof ip === "string" && ip !== "" && ip !== "None" ? [`address ${ip}`] : [])),
  ];
  return [...new Set(claims)];
}

/** Other Services of the bundle that have a node port or address which `wanted` names. */
export function servicesInTheWay(
  wanted: KubeObject,
  bundle: string,
  live: LiveView,
): { name: string; claim: string }[] {
  const claims = serviceClaimsOf(wanted);
  if (claims.length === 0) return [];
  const own = formatRef(refOf(wanted));
  return [...live.objects].flatMap(([name, observed]) => {
    const claim = observed.serviceClaims?.find((each) => claims.includes(each));
    return claim === undefined || name === own || observed.bundle !== bundle ? [] : [{ name, claim }];
  });
}
