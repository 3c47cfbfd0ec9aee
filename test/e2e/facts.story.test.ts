import { afterEach, expect, test } from "vitest";
import type { SiteDetails } from "../../shared/contract/api/site.ts";
import { detailOf } from "../../shared/findings/causes.ts";
import { selfSigned } from "../../shared/tls/certificate.ts";
import { Undo } from "../lab/demo/undo.ts";
import { tlsFleet } from "../lab/solo/tls-fleet.ts";
import { waitFor } from "../support/wait.ts";

const undo = new Undo();
afterEach(() => undo.all());

test("the hub names a node that is not ready, until it is deleted, and a clock that is wrong", async () => {
  const fleet = await tlsFleet(undo);
  const certificate = selfSigned(["localhost"], Date.now());
  const root = fleet.publishRoot(1, { url: `mqtts://localhost:${fleet.hubPort}`, ca: certificate.cert });
  const hub = await fleet.startHub(certificate, root);
  await fleet.startAgent(root, {
    sources: `[{ git: "${fleet.gitUrl}" }]`,
    now: () => Date.now() + 3 * 3_600_000 + 600_000,
  });
  const warnings = async () => {
    const site = (await (await fetch(`${hub.url}/api/v1/sites/s-1`)).json()) as SiteDetails;
    return site.findings.filter(({ cause }) => ["node", "clock"].includes(cause)).map((each) => detailOf(each, null));
  };
  const clock = "its clock is 3 h ahead of the hub's";
  await waitFor(async () => expect(await warnings()).toEqual([clock]));
  // Its kubelet has never answered.
  await fleet.api("POST", "/api/v1/nodes", { apiVersion: "v1", kind: "Node", metadata: { name: "box-2" } });
  await waitFor(async () =>
    expect(await warnings()).toEqual([expect.stringMatching(/^node box-2 is not ready since 2/), clock]),
  );
  await fleet.api("DELETE", "/api/v1/nodes/box-2");
  await waitFor(async () => expect(await warnings()).toEqual([clock]));
});
