import { randomBytes } from "node:crypto";
import { afterAll, beforeAll, describe, it } from "vitest";
import { connect } from "../../agent/kube/connect.ts";
import type { Kube } from "../../agent/kube/kube.ts";
import { refOf } from "../../shared/kubernetes/kube-object.ts";
import { EDITS } from "../agent/drift/edits.ts";
import { heals } from "../agent/drift/healing.ts";
import { sendTo } from "../agent/drift/lab.ts";
import { ALL, HELD } from "../agent/drift/objects.ts";
import { play, SCRIPTS } from "../agent/drift/others.ts";
import { RESTARTS } from "../agent/drift/restarts.ts";
import { RIGHTFUL } from "../agent/drift/rightful.ts";
import { type Cluster, type DriftSite, driftSite, pathOf, placed } from "../agent/drift/site.ts";
import { SUCCESSORS } from "../agent/drift/successors.ts";
import { metaOf } from "../contract/kube/objects.ts";
import { sitesOfThisRun } from "./sites.ts";

const NAMESPACE = `drift-${randomBytes(4).toString("hex")}`;
const ADMIN = { manager: "tester", force: true, dryRun: false };
const SPACE = { apiVersion: "v1", kind: "Namespace", metadata: { name: NAMESPACE } };

let kube: Kube & { close(): void };
let cluster: Cluster;
let site: DriftSite;
beforeAll(async () => {
  const [access] = await sitesOfThisRun();
  if (access === undefined) throw new Error("a run has sites");
  kube = await connect({ kubeconfig: access.agentKubeconfig });
  await kube.apply(SPACE, ADMIN);
  cluster = { kube, send: sendTo({ ...access, agentTokenFile: "" }), namespace: NAMESPACE };
  site = driftSite(cluster);
  await site.take(1, ALL);
}, 60_000);
afterAll(async () => {
  site?.close();
  const held = refOf(placed(HELD, NAMESPACE));
  await cluster.send("tester", "PATCH", pathOf(held), { metadata: { finalizers: null } }).catch(() => {});
  const found = await kube.get(refOf(SPACE));
  if (found !== null) await kube.remove(refOf(found), { uid: metaOf(found, "uid"), propagation: "Background" });
  kube.close();
});

describe("an edit on a real API server is healed, and reported with field and manager", () => {
  it.each([...EDITS])("%s (%#)", async (...edit) => await heals(site, cluster, edit));
});

describe("other controllers on a real API server", () => {
  // Each test needs a new name, because a namespace that is being deleted accepts no objects.
  let count = 0;
  it.each(Object.entries({ ...SCRIPTS, ...RIGHTFUL, ...RESTARTS, ...SUCCESSORS }))("%s", async (_title, script) => {
    count += 1;
    const namespace = `${NAMESPACE}-${count}`;
    const space = { ...SPACE, metadata: { name: namespace } };
    await kube.apply(space, ADMIN);
    try {
      await play(script, { ...cluster, namespace });
    } finally {
      const found = await kube.get(refOf(space));
      if (found !== null) await kube.remove(refOf(found), { uid: metaOf(found, "uid"), propagation: "Background" });
    }
  });
});
