import { expect, test, vi } from "vitest";
import { errorFromStatus } from "../../../agent/kube/classify-api-error.ts";
import {
  groupKindOf,
  type JsonObject,
  type KubeObject,
  objectAt,
  refOf,
} from "../../../shared/kubernetes/kube-object.ts";
import { configMap } from "../../support/fleet.ts";
import { waitFor } from "../../support/wait.ts";
import { assignedLoop } from "./assigned-loop.ts";
import { deployment, labSite } from "./lab-site.ts";
import { rulesFor, webhookFor } from "./own-webhook.ts";

const HOUR = 3_600_000;
const PATIENT = { health: { holdFor: "0", deadline: "10h" } };
const WEBHOOK = webhookFor("Validating", "shop", { rules: rulesFor("configmaps") });
const till = (greeting: string) => configMap("till", { greeting });
const refusal = (status: number, message: string) => errorFromStatus({ kind: "Status", message }, { status }, "");

/** The lab does not know webhooks, so it stores them as a custom kind. */
function webhookDefinition(): KubeObject {
  const [group, plural] = ["admissionregistration.k8s.io", "validatingwebhookconfigurations"];
  const listByName = (properties: JsonObject): JsonObject => ({
    type: "array",
    "x-kubernetes-list-type": "map",
    "x-kubernetes-list-map-keys": ["name"],
    items: {
      type: "object",
      "x-kubernetes-preserve-unknown-fields": true,
      properties: { name: { type: "string" }, ...properties },
    },
  });
  const openAPIV3Schema = { type: "object", properties: { webhooks: listByName({ matchConditions: listByName({}) }) } };
  const versions = [{ name: "v1", served: true, storage: true, schema: { openAPIV3Schema } }];
  return {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: `${plural}.${group}` },
    spec: { group, scope: "Cluster", names: { plural, kind: WEBHOOK.kind }, versions },
  };
}

/** Version 1.0.0 is committed. Its own webhook then denies one greeting, unless that is exempt. */
async function guardedSite(denied: string) {
  const allowed = { namespaces: ["shop"], kinds: ["*", groupKindOf(WEBHOOK)] };
  const root = { bundles: [{ pattern: "pos*", keys: ["pos", "site"], threshold: 2, epoch: 1, ...allowed }] };
  const site = await labSite(undefined, { root });
  await site.edit(webhookDefinition());
  const loop = assignedLoop(site);
  const reach = (state: string) => loop.hurryUntil(1_000, () => expect(site.state()).toBe(state));
  await loop.assign(site.shelve(1, [WEBHOOK, till("v1")], PATIENT));
  await reach("committed 1.0.0");

  const webhooks = async () => (await site.kube.get(refOf(WEBHOOK)))?.["webhooks"];
  const server = { refusesToChange: (_webhook: KubeObject): boolean => false, refusedAt: [] as number[] };
  const apply = site.kube.apply.bind(site.kube);
  vi.spyOn(site.kube, "apply").mockImplementation(async (object, options) => {
    if (object.kind === WEBHOOK.kind && server.refusesToChange(object)) {
      server.refusedAt.push(loop.clock.monotonic());
      throw refusal(500, "etcdserver: request timed out");
    }
    const isDenied = objectAt(object, "data")["greeting"] === denied;
    if (isDenied && !JSON.stringify(await webhooks()).includes("ConfigMap shop/till"))
      throw refusal(400, 'admission webhook "shop.example.com" denied the request');
    return await apply(object, options);
  });
  const startUpdate = async () => {
    await loop.assign(site.shelve(2, [WEBHOOK, till("v2"), deployment("till", "stuck")], PATIENT));
    await reach("verifying 1.1.0");
    expect(await site.data("till")).toEqual({ greeting: "v2" });
  };
  return { site, loop, server, webhooks, reach, startUpdate };
}

const DRIFT = expect.stringMatching(/^drift .*ValidatingWebhookConfiguration/);

test("an update that the bundle's own healthy webhook denies gets no exemption, and fails", async () => {
  const { site, loop, reach } = await guardedSite("v2");
  await loop.assign(site.shelve(2, [WEBHOOK, till("v2")], PATIENT));
  await reach("reverted 1.0.0");
  expect(await site.data("till")).toEqual({ greeting: "v1" });
  expect(site.events()).not.toContainEqual(DRIFT);
});

test("a rollback passes the bundle's own webhook with an exemption, which is removed afterwards", async () => {
  const { site, loop, webhooks, reach, startUpdate } = await guardedSite("v1");
  await startUpdate();
  loop.clock.jump(11 * HOUR);
  await reach("reverted 1.0.0");
  expect(await site.data("till")).toEqual({ greeting: "v1" });
  expect(site.events()).toContainEqual(DRIFT);
  expect(await webhooks()).toEqual(WEBHOOK["webhooks"]);
});

test("if the API server refuses to remove an exemption, the agent retries by itself after 5 s", async () => {
  const { loop, server, webhooks, reach, startUpdate } = await guardedSite("v1");
  await startUpdate();
  server.refusesToChange = (webhook) => webhook["webhooks"] === undefined;
  loop.clock.jump(11 * HOUR);
  await reach("reverted 1.0.0");
  await loop.hurryUntil(1_000, () => expect(server.refusedAt.length).toBeGreaterThan(1));
  const [first = 0, second = 0] = server.refusedAt;
  expect(second - first).toBeGreaterThanOrEqual(5_000);
  expect(loop.report()?.problem).toBeUndefined();
  expect(await webhooks()).toMatchObject([{ matchConditions: [{ name: "skerry.dev/exemption" }] }]);
  server.refusesToChange = () => false;
  loop.clock.jump(5_000);
  await waitFor(async () => expect(await webhooks()).toEqual(WEBHOOK["webhooks"]));
});
