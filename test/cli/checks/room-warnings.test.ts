import { expect, it } from "vitest";
import { roomWarnings } from "../../../cli/checks/room-warnings.ts";
import type { JsonObject } from "../../../shared/kubernetes/kube-object.ts";
import { deployment } from "../../agent/reconcile/lab-site.ts";
import { map } from "../../agent/reconcile/order.ts";
import { withPod } from "../../agent/reconcile/recovery.ts";
import { version } from "./sample-version.ts";

const PORT = { containers: [{ ports: [{ containerPort: 80, hostPort: 502 }] }] };
const gate = (hostname: string, pod: JsonObject, spec: JsonObject = {}) =>
  withPod(deployment("gate", "ready", spec), { hostname, ...pod });

it.each([
  ["host port 502", PORT],
  ["host port 80", { hostNetwork: true, containers: [{ ports: [{ containerPort: 80 }] }] }],
  ["device example.com/camera", { containers: [{ resources: { limits: { cpu: 1, "example.com/camera": 1 } } }] }],
])("warns of a rolling update of a Pod with the %s", (needed, pod) => {
  const before = version([gate("v1", pod)]);
  expect(roomWarnings(before, version([gate("v2", pod)]))).toEqual([expect.stringMatching(`${needed}.*Recreate`)]);
  expect(roomWarnings(before, before)).toEqual([]);
  expect(roomWarnings(version([gate("v0", {})]), before)).toEqual([]);
});

it.each([
  { strategy: { type: "Recreate" } },
  { strategy: { rollingUpdate: { maxSurge: 0 } } },
  { strategy: { rollingUpdate: { maxUnavailable: 1 } } },
  { replicas: 4 },
])("does not warn if an old Pod stops first: %j", (spec) => {
  expect(roomWarnings(version([gate("v1", PORT)]), version([gate("v2", PORT, spec)]))).toEqual([]);
});

it("warns of a restart for a changed configuration", () => {
  const reader = gate("v1", { ...PORT, volumes: [{ name: "conf", configMap: { name: "conf" } }] });
  const metadata = { ...reader.metadata, annotations: { "skerry.dev/restart-on-change": "true" } };
  const withValue = (value: string) => version([{ ...reader, metadata }, map("shop", "conf", value)]);
  expect(roomWarnings(withValue("1"), withValue("2"))).toHaveLength(1);
});
