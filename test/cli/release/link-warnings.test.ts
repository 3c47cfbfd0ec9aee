import { expect, it } from "vitest";
import { linkWarnings } from "../../../cli/release/checks/link-warnings.ts";
import { deployment } from "../../agent/reconcile/lab-site.ts";
import { map } from "../../agent/reconcile/order.ts";
import { withPod } from "../../agent/reconcile/recovery.ts";
import { version } from "./sample-version.ts";

it.each([
  { apiVersion: "networking.k8s.io/v1", kind: "NetworkPolicy", metadata: { name: "deny", namespace: "shop" } },
  withPod(deployment("vpn", "ready"), { hostNetwork: true }),
  map("kube-system", "coredns-custom"),
])("advises the hub check when a version adds, changes or drops such a $kind", (object) => {
  const advice = [expect.stringMatching(`/${object.metadata.name}\\..*name: link, hub`)];
  const changed = { ...object, metadata: { ...object.metadata, labels: { a: "b" } } };
  expect(linkWarnings(null, version([object]))).toEqual(advice);
  expect(linkWarnings(version([object]), version([changed]))).toEqual(advice);
  expect(linkWarnings(version([object]), version([]))).toEqual(advice);
  expect(linkWarnings(version([object]), version([object, deployment("till", "ready")]))).toEqual([]);
  expect(linkWarnings(null, version([object], { health: { checks: [{ name: "link", hub: {} }] } }))).toEqual([]);
});
