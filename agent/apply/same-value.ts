/** A controller that writes an object back uses its own notation, which is no drift. */
import { isHelmChart } from "../../shared/kubernetes/helm-releases.ts";
import { isJsonObject, type Json, type KubeObject, refOf } from "../../shared/kubernetes/kube-object.ts";
import { isEmpty } from "../../shared/render/ignored-fields.ts";
import { isCustomResource } from "../plan/stages.ts";

const UNIT_MS: Readonly<Record<string, number>> = { ms: 1, s: 1e3, m: 6e4, h: 36e5 };
const DURATION_PART = /(\d+(?:\.\d+)?)(ms|[smh])/g;
/** A HelmChart has Go's zero values for these fields, so that its controller leaves them out. */
const OMITTED_IF_ZERO = /^\.spec\.(?!values\.|set\.|\w*[sS]ecurityContext\.)/;

/** Returns true if `live` means the same as `wanted` in this field of a custom resource. */
export function isSameValue(of: KubeObject, field: string, wanted: Json | undefined, live: Json | undefined): boolean {
  if (!isCustomResource(refOf(of))) return false;
  // Whoever adds the first key to an empty map, such as `annotations`, becomes the map's manager.
  if (isJsonObject(wanted) && isEmpty(wanted) && isJsonObject(live) && field.startsWith(".metadata.")) return true;
  const isSame = (a: Json | undefined, b: Json | undefined): boolean => {
    if (b === undefined)
      return isHelmChart(of) && OMITTED_IF_ZERO.test(field) && (a === false || a === "" || isEmpty(a ?? null));
    if (Array.isArray(a))
      return Array.isArray(b) && a.length === b.length && a.every((item, at) => isSame(item, b[at]));
    if (isJsonObject(a)) return isJsonObject(b) && Object.keys({ ...a, ...b }).every((key) => isSame(a[key], b[key]));
    return a === b || durationMs(a) === durationMs(b);
  };
  return wanted !== undefined && isSame(wanted, live);
}

/** Reads a duration of Go, such as `10m0s`. Any other value is NaN, which equals nothing. */
function durationMs(value: Json | undefined): number {
  if (typeof value !== "string" || value === "" || value.replaceAll(DURATION_PART, "") !== "") return Number.NaN;
  const parts = [...value.matchAll(DURATION_PART)].map(([, count, unit = ""]) => Number(count) * (UNIT_MS[unit] ?? 0));
  return parts.reduce((sum, part) => sum + part);
}
