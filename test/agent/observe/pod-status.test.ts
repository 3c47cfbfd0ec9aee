import { expect, it } from "vitest";
import { podReason, podStatus } from "../../../shared/health/pod-status.ts";
import type { JsonObject, KubeObject } from "../../../shared/kubernetes/kube-object.ts";

const pod = (status: JsonObject, spec: JsonObject = {}, metadata: JsonObject = {}): KubeObject => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name: "till-1", ...metadata },
  spec: { containers: [{ name: "till" }], ...spec },
  status,
});
const ready = { type: "Ready", status: "True" };
const container = (more: JsonObject): JsonObject => ({ name: "till", ready: false, restartCount: 0, ...more });
const ended = (reason: string, exitCode: number, message?: string): JsonObject => ({
  terminated: { reason, exitCode, ...(message !== undefined && { message }) },
});

it("a Pod that runs has no reason", () => {
  const status = {
    phase: "Running",
    conditions: [ready],
    containerStatuses: [container({ ready: true, restartCount: 2 })],
  };
  expect(podStatus(pod(status))).toEqual({ name: "till-1", phase: "Running", ready: [1, 1], restarts: 2 });
});

it("a sidecar counts, an init container does not", () => {
  const initContainers = [{ name: "copy" }, { name: "proxy", restartPolicy: "Always" }];
  const initContainerStatuses = [
    container({ name: "copy", ready: true, state: ended("Completed", 0) }),
    container({ name: "proxy", ready: true }),
  ];
  const status = {
    phase: "Pending",
    initContainerStatuses,
    containerStatuses: [container({ state: { waiting: { reason: "PodInitializing" } } })],
  };
  expect(podStatus(pod(status, { initContainers }))).toEqual({
    name: "till-1",
    phase: "Pending",
    health: "progressing",
    ready: [1, 2],
    restarts: 0,
  });
});

const BACK_OFF = "back-off 5m0s restarting failed container=till pod=till-1_shop";
it.each<[string, JsonObject, string | undefined]>([
  [
    "no node",
    {
      phase: "Pending",
      conditions: [
        {
          type: "PodScheduled",
          status: "False",
          reason: "Unschedulable",
          message: "0/1 nodes are available: 1 Insufficient cpu.",
        },
      ],
    },
    "Unschedulable: 0/1 nodes are available: 1 Insufficient cpu.",
  ],
  [
    "no image",
    {
      phase: "Pending",
      containerStatuses: [
        container({ state: { waiting: { reason: "ImagePullBackOff", message: 'Back-off pulling image "till:9"' } } }),
      ],
    },
    'ImagePullBackOff: Back-off pulling image "till:9"',
  ],
  [
    "a crash loop",
    {
      phase: "Running",
      containerStatuses: [
        container({
          state: { waiting: { reason: "CrashLoopBackOff", message: BACK_OFF } },
          lastState: ended("Error", 1, "no database\n"),
        }),
      ],
    },
    "CrashLoopBackOff: Error (exit code 1): no database",
  ],
  [
    "between two crashes",
    {
      phase: "Running",
      containerStatuses: [container({ state: { running: {} }, lastState: ended("OOMKilled", 137) })],
    },
    "restarted after OOMKilled (exit code 137)",
  ],
  [
    "a failed attempt of a Job",
    {
      phase: "Failed",
      containerStatuses: [container({ state: ended("Error", 2, `${"x".repeat(600)}the last line`) })],
    },
    `Error (exit code 2): ...${"x".repeat(487)}the last line`,
  ],
  [
    "a Job that succeeded after a crash",
    {
      phase: "Succeeded",
      containerStatuses: [container({ state: ended("Completed", 0), lastState: ended("Error", 1) })],
    },
    undefined,
  ],
  [
    "an evicted Pod",
    { phase: "Failed", reason: "Evicted", message: "The node was low on resource: memory." },
    "Evicted: The node was low on resource: memory.",
  ],
  [
    "a start",
    { phase: "Pending", containerStatuses: [container({ state: { waiting: { reason: "ContainerCreating" } } })] },
    undefined,
  ],
  [
    "one of two containers",
    {
      phase: "Pending",
      containerStatuses: [
        container({ name: "proxy", ready: true }),
        container({ state: { waiting: { reason: "ErrImagePull" } } }),
      ],
    },
    "container till: ErrImagePull",
  ],
  ["no status yet", {}, undefined],
])("%s: says why in the words of Kubernetes", (_case, status, reason) => {
  expect(podReason(pod(status))).toBe(reason ?? null);
  // The hub does not get what the program wrote.
  expect(podStatus(pod(status)).reason).toBe(reason?.replace(/(?<=exit code \d+\)).*/, ""));
});

it("a Pod that is being deleted says so", () => {
  const status = { phase: "Running", conditions: [ready], containerStatuses: [container({ ready: true })] };
  expect(podStatus(pod(status, {}, { deletionTimestamp: "2026-11-02T08:00:00Z" })).phase).toBe("Terminating");
});
