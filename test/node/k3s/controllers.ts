/** Gives a node the real Helm controller and volume provisioner of k3s. node-init.sh starts them. */
import { cpSync, mkdirSync, readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { cached } from "../../k8s/build.ts";
import { prebuilt } from "../../k8s/prebuilt.ts";
import type { Machine } from "../machine.ts";
import type { Registry } from "../registry.ts";
import { eventually } from "../wait.ts";

const PROGRAMS = {
  "helm-controller@box": "github.com/k3s-io/helm-controller",
  "local-path-provisioner": "github.com/rancher/local-path-provisioner",
};

/** Call this before the node starts. */
export async function addControllers(folder: string, registry: Registry): Promise<void> {
  mkdirSync(join(folder, "k3s"));
  for (const [link, source] of Object.entries(PROGRAMS)) {
    const recipe = { name: link.replace(/@.*/, ""), module: "k3s", package: source, stamp: "" };
    symlinkSync(await cached(recipe, process.env), join(folder, "k3s", link));
  }
  const helm = join(await prebuilt("kubernetes-helm"), "helm");
  await registry.pushApp("helm-job:1", {
    script: 'exec helm-job "$0" "$@"',
    files: { "bin/helm-job": readFileSync(join(import.meta.dirname, "helm-job.sh"), "utf8") },
    add: (root) => cpSync(helm, join(root, "bin/helm")),
    user: 1000,
  });
}

/** Returns when the cluster knows HelmCharts. */
export async function configureControllers(node: Machine): Promise<void> {
  await node.kubectl("create", "--validate=false", "-f", join(import.meta.dirname, "provisioner.yaml"));
  await eventually(() => node.api("/apis/helm.cattle.io/v1/helmchartconfigs"));
}
