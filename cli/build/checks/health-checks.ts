import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import { asksService, initialDelayMs, lookBackMs } from "../../../shared/contract/documents/health-check.ts";
import { durationMs } from "../../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../../shared/errors.ts";
import { shapesRelease } from "../../../shared/kubernetes/helm-releases.ts";
import { formatRef, type KubeObject, objectAt, objectsAt, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { servicePort } from "../../../shared/kubernetes/service-port.ts";
import type { ObjectFile } from "../content/manifests.ts";

type Health = BundleManifest["health"];

/**
 * Converts a port such as `"9090"` to a number, unless the bundle's Service has a port of that
 * name.
 */
export function withPortNumbers(health: Health, files: readonly ObjectFile[]): Health {
  const isName = (service: string, port: string): boolean =>
    files.some(
      ({ object }) =>
        serviceNameOf(object) === service &&
        objectsAt(objectAt(object, "spec"), "ports").some(({ name }) => name === port),
    );
  const checks = health.checks?.map((check) => {
    if (!asksService(check)) return check;
    const { service, port } = check;
    const isNumber = typeof port === "string" && /^\d+$/.test(port) && !isName(service, port);
    return isNumber ? { ...check, port: Number(port) } : check;
  });
  return checks === undefined ? health : { ...health, checks };
}

/** Reports checks that could never pass, or that would judge the previous version. */
export function* healthCheckErrors(
  { checks = [], holdFor, deadline }: Health,
  files: readonly ObjectFile[],
  where: (pointer: string) => string,
): Generator<AppError> {
  const services = new Set(files.flatMap(({ object }) => serviceNameOf(object) ?? []));
  // Only a site can tell which Services a Helm release has.
  const hasRelease = files.some(({ object }) => shapesRelease(object));
  for (const [index, check] of checks.entries()) {
    if (!asksService(check)) continue;
    const error = (key: string, message: string, fix: string): AppError =>
      new AppError("schema", message, { where: where(`/health/checks/${index}${key}`), fix });
    const { service, http, prometheus } = check;
    if (http !== undefined && !services.has(service) && !hasRelease) {
      const fix = services.size === 0 ? "add the Service to the bundle" : `use ${[...services].join(" or ")}`;
      yield error("/service", `the bundle has no Service ${service}`, fix);
    }
    if (/\$\{[A-Z]/.test(http?.path ?? prometheus?.query ?? ""))
      yield error(http ? "/http/path" : "/prometheus/query", "a check cannot use variables", "write the value itself");
    const [delay, range] = [initialDelayMs(check), lookBackMs(prometheus?.query ?? "")];
    if (delay < range) {
      const message = `the query reads the last ${range / 1000} s, so it would judge the version before`;
      yield error("/initialDelay", message, "remove initialDelay, or shorten the range of the query");
    }
    if (delay + durationMs(holdFor) >= durationMs(deadline)) {
      const message = `the check starts after ${delay / 1000} s and must pass for ${holdFor}, but the deadline is ${deadline}`;
      yield error("", message, "raise health.deadline");
    }
  }
}

/** This runs for each rendered object, because overlays and variables can change a Service. */
export function* checkedServiceErrors({ checks = [] }: Health, object: KubeObject): Generator<AppError> {
  for (const [index, check] of checks.entries()) {
    if (!asksService(check) || check.service !== serviceNameOf(object)) continue;
    const { service, port } = check;
    const found = servicePort(object, port);
    if ("port" in found) continue;
    yield new AppError("schema", `Service ${service} ${found.problem}`, {
      where: `bundle.json /health/checks/${index}`,
      fix: "name a Service with a selector and a cluster IP, and one of its ports",
    });
  }
}

function serviceNameOf(object: KubeObject): string | undefined {
  return /^v1 Service (.+)$/.exec(formatRef(refOf(object)))?.[1];
}
