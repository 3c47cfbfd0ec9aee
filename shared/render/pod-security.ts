import type { PodSecurityLevel } from "../contract/documents/root.ts";
import { type JsonObject, objectAt, objectsAt } from "../kubernetes/kube-object.ts";
import { containersOf } from "./pod-template.ts";

/**
 * A breach of the Pod Security Standards (https://kubernetes.io/docs/concepts/security/pod-security-standards/). The agent checks them
 * itself, since the cluster may not enforce them.
 */
export interface PodSecurityIssue {
  /** A JSON pointer relative to the Pod's spec. */
  path: string;
  rule: string;
}

const BASELINE_CAPABILITIES = new Set([
  "AUDIT_WRITE",
  "CHOWN",
  "DAC_OVERRIDE",
  "FOWNER",
  "FSETID",
  "KILL",
  "MKNOD",
  "NET_BIND_SERVICE",
  "SETFCAP",
  "SETGID",
  "SETPCAP",
  "SETUID",
  "SYS_CHROOT",
]);

const SAFE_SYSCTLS = new Set([
  "kernel.shm_rmid_forced",
  "net.ipv4.ip_local_port_range",
  "net.ipv4.ip_unprivileged_port_start",
  "net.ipv4.tcp_syncookies",
  "net.ipv4.ping_group_range",
  "net.ipv4.ip_local_reserved_ports",
  "net.ipv4.tcp_keepalive_time",
  "net.ipv4.tcp_fin_timeout",
  "net.ipv4.tcp_keepalive_intvl",
  "net.ipv4.tcp_keepalive_probes",
  "net.ipv4.tcp_rmem",
  "net.ipv4.tcp_wmem",
]);

const SELINUX_TYPES = new Set(["", "container_t", "container_init_t", "container_kvm_t", "container_engine_t"]);

const SECCOMP_ANNOTATION = /^(?:container\.)?seccomp\.security\.alpha\.kubernetes\.io\//;

/** The allowed types of seccomp and AppArmor profiles. */
const CONFINED_PROFILES: ReadonlySet<unknown> = new Set(["RuntimeDefault", "Localhost"]);

const RESTRICTED_VOLUMES = new Set([
  "configMap",
  "csi",
  "downwardAPI",
  "emptyDir",
  "ephemeral",
  "persistentVolumeClaim",
  "projected",
  "secret",
  "image",
]);

export function podSecurityIssues(
  spec: JsonObject,
  annotations: JsonObject,
  level: PodSecurityLevel,
): PodSecurityIssue[] {
  if (level === "privileged") return [];
  const baseline = baselineIssues(spec, annotations);
  return level === "baseline" ? baseline : [...baseline, ...restrictedIssues(spec)];
}

function baselineIssues(spec: JsonObject, annotations: JsonObject): PodSecurityIssue[] {
  const issues: PodSecurityIssue[] = [];
  for (const key of ["hostNetwork", "hostPID", "hostIPC"]) {
    if (spec[key] === true) issues.push({ path: `/${key}`, rule: key });
  }
  objectsAt(spec, "volumes").forEach((volume, index) => {
    if ("hostPath" in volume) issues.push({ path: `/volumes/${index}/hostPath`, rule: "hostPath volumes" });
  });
  for (const [index, sysctl] of objectsAt(objectAt(spec, "securityContext"), "sysctls").entries()) {
    if (!SAFE_SYSCTLS.has(String(sysctl["name"]))) {
      issues.push({ path: `/securityContext/sysctls/${index}`, rule: `sysctl ${String(sysctl["name"])}` });
    }
  }
  for (const [key, value] of Object.entries(annotations)) {
    const profile = String(value ?? "");
    if (profile === "" || profile === "runtime/default" || profile.startsWith("localhost/")) continue;
    if (key.startsWith("container.apparmor.security.beta.kubernetes.io/")) {
      issues.push({ path: "", rule: "AppArmor unconfined" });
    }
    // Current API servers ignore these annotations, but a site may run an old server.
    if (SECCOMP_ANNOTATION.test(key) && profile !== "docker/default")
      issues.push({ path: "", rule: "seccomp unconfined" });
  }
  issues.push(...securityContextIssues(objectAt(spec, "securityContext"), "/securityContext"));
  for (const { path, container } of containersOf(spec)) {
    const context = objectAt(container, "securityContext");
    if (context["privileged"] === true)
      issues.push({ path: `${path}/securityContext/privileged`, rule: "privileged containers" });
    for (const capability of stringsAt(objectAt(context, "capabilities"), "add")) {
      if (!BASELINE_CAPABILITIES.has(capability)) {
        issues.push({ path: `${path}/securityContext/capabilities/add`, rule: `capability ${capability}` });
      }
    }
    if ((context["procMount"] ?? "Default") !== "Default") {
      issues.push({ path: `${path}/securityContext/procMount`, rule: "an unmasked /proc" });
    }
    objectsAt(container, "ports").forEach((port, index) => {
      if ((port["hostPort"] ?? 0) !== 0) issues.push({ path: `${path}/ports/${index}/hostPort`, rule: "host ports" });
    });
    issues.push(...securityContextIssues(context, `${path}/securityContext`), ...probeHostIssues(container, path));
  }
  return issues;
}

/** Checks the rules that apply to the security contexts of both Pods and containers. */
function securityContextIssues(context: JsonObject, path: string): PodSecurityIssue[] {
  const issues: PodSecurityIssue[] = [];
  if (objectAt(context, "windowsOptions")["hostProcess"] === true) {
    issues.push({ path: `${path}/windowsOptions/hostProcess`, rule: "Windows host processes" });
  }
  const seLinux = objectAt(context, "seLinuxOptions");
  if (
    !SELINUX_TYPES.has(String(seLinux["type"] ?? "")) ||
    (seLinux["user"] ?? "") !== "" ||
    (seLinux["role"] ?? "") !== ""
  ) {
    issues.push({ path: `${path}/seLinuxOptions`, rule: "custom SELinux options" });
  }
  const profiles = { seccompProfile: "seccomp unconfined", appArmorProfile: "AppArmor unconfined" };
  for (const [key, rule] of Object.entries(profiles)) {
    if ((context[key] ?? null) !== null && !CONFINED_PROFILES.has(objectAt(context, key)["type"])) {
      issues.push({ path: `${path}/${key}/type`, rule });
    }
  }
  return issues;
}

/** This rule has been part of the level `baseline` since Kubernetes 1.34. */
function probeHostIssues(container: JsonObject, path: string): PodSecurityIssue[] {
  const lifecycle = objectAt(container, "lifecycle");
  const handlers: [string, JsonObject][] = [
    ...["livenessProbe", "readinessProbe", "startupProbe"].map((key): [string, JsonObject] => [
      `/${key}`,
      objectAt(container, key),
    ]),
    ...["postStart", "preStop"].map((key): [string, JsonObject] => [`/lifecycle/${key}`, objectAt(lifecycle, key)]),
  ];
  return handlers.flatMap(([at, handler]) =>
    ["httpGet", "tcpSocket"]
      .filter((kind) => (objectAt(handler, kind)["host"] ?? "") !== "")
      .map((kind) => ({ path: `${path}${at}/${kind}/host`, rule: "a probe or hook that names a host" })),
  );
}

function restrictedIssues(spec: JsonObject): PodSecurityIssue[] {
  const issues: PodSecurityIssue[] = [];
  objectsAt(spec, "volumes").forEach((volume, index) => {
    // All keys are checked, because the API server ignores a key that is null and uses the next
    // key.
    const volumeType = Object.keys(volume).find((key) => key !== "name" && !RESTRICTED_VOLUMES.has(key));
    if (volumeType !== undefined) issues.push({ path: `/volumes/${index}`, rule: `${volumeType} volumes` });
  });
  const pod = objectAt(spec, "securityContext");
  // The standard forbids this even where all containers override it.
  if (pod["runAsNonRoot"] === false) issues.push({ path: "/securityContext/runAsNonRoot", rule: "running as root" });
  if (pod["runAsUser"] === 0) issues.push({ path: "/securityContext/runAsUser", rule: "running as root" });
  for (const { path, container } of containersOf(spec)) {
    const own = objectAt(container, "securityContext");
    const at = `${path}/securityContext`;
    if (own["allowPrivilegeEscalation"] !== false) {
      issues.push({ path: `${at}/allowPrivilegeEscalation`, rule: "privilege escalation" });
    }
    if ((own["runAsNonRoot"] ?? pod["runAsNonRoot"]) !== true)
      issues.push({ path: `${at}/runAsNonRoot`, rule: "running as root" });
    if (own["runAsUser"] === 0) issues.push({ path: `${at}/runAsUser`, rule: "running as root" });
    const seccomp = objectAt(own, "seccompProfile")["type"] ?? objectAt(pod, "seccompProfile")["type"];
    if (!CONFINED_PROFILES.has(seccomp)) {
      issues.push({ path: `${at}/seccompProfile`, rule: "a missing seccomp profile" });
    }
    const capabilities = objectAt(own, "capabilities");
    if (!stringsAt(capabilities, "drop").includes("ALL"))
      issues.push({ path: `${at}/capabilities/drop`, rule: "keeping capabilities" });
    if (stringsAt(capabilities, "add").some((capability) => capability !== "NET_BIND_SERVICE")) {
      issues.push({ path: `${at}/capabilities/add`, rule: "added capabilities" });
    }
  }
  return issues;
}

function stringsAt(parent: JsonObject, key: string): string[] {
  const value = parent[key];
  return Array.isArray(value) ? value.filter((item) => typeof item === "string") : [];
}
