import { writeFileSync } from "node:fs";
import { onTestFinished } from "vitest";
import { connect } from "../../../agent/kube/connect.ts";
import type { Kube } from "../../../agent/kube/kube.ts";
import type { RunningBundle } from "../../../agent/target/running-bundle.ts";
import type { JsonObject, KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import type { Journal } from "../../../shared/ports.ts";
import { startLabCluster } from "../../lab/kube/cluster.ts";
import { IMAGE } from "../../shared/render/sample.ts";
import { temporaryFile } from "../../support/temporary-file.ts";
import { reconcilingSite, type SiteOptions } from "./reconciling-site.ts";

/**
 * One bundle on the API server of the lab. There is no hub and no source: the test stores the
 * versions on disk.
 */
export async function labSite(
  journal: Journal = () => {},
  options: Omit<SiteOptions, "journal"> & { hasNodes?: boolean } = {},
) {
  const lab = await startLabCluster({ podDelayMs: 10, hasNodes: options.hasNodes === true });
  const tokenFile = temporaryFile("token");
  writeFileSync(tokenFile, lab.token);
  const kube = await connect({ server: lab.server, tokenFile });
  const site = await siteOn(kube, { ...options, journal });
  onTestFinished(async () => {
    kube.close();
    await lab.stop();
  });
  return { ...site, lab };
}

/** The same on any API server. */
export async function siteOn<K extends Kube>(kube: K, options: SiteOptions = {}) {
  const site = reconcilingSite(kube, options);
  onTestFinished(site.close);
  await site.edit({ apiVersion: "v1", kind: "Namespace", metadata: { name: options.namespace ?? "shop" } });
  return site;
}

export function deployment(
  name: string,
  fate: "ready" | "stuck",
  rest: JsonObject = {},
  namespace = "shop",
): KubeObject {
  const labels = { app: name, "skerry.dev/test": fate };
  const spec = { containers: [{ name: "till", image: IMAGE }] };
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name, namespace },
    spec: { replicas: 1, selector: { matchLabels: { app: name } }, template: { metadata: { labels }, spec }, ...rest },
  };
}

/** A lab site has one bundle, which owns all of its objects. */
export function runningBundles(site: Awaited<ReturnType<typeof labSite>>): RunningBundle[] {
  const { trust } = site;
  const content: RunningBundle["content"] = (revision) => site.reconciler().resolver.content(revision, trust);
  return site.cache.bundleStates().map((state) => ({ state, trust, content, owns: () => true }));
}
