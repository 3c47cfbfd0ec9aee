/** Runs Flux's real controllers next to a control plane. Go builds them once. */
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Undo } from "../../lab/demo/undo.ts";
import { freePort } from "../../support/free-port.ts";
import { cached, sourcesOf } from "../build.ts";
import { Processes } from "../processes.ts";

/** Returns the ids of the controllers' processes. */
export async function startFlux(
  kubeconfig: string,
  sh: (script: string) => Promise<string>,
  undo: Undo,
): Promise<number[]> {
  const folder = mkdtempSync(join(tmpdir(), "skerry-flux-"));
  const processes = new Processes(folder, false);
  undo.add(() => processes.stop());
  const start = async (name: string, options: () => Promise<string[]>): Promise<void> => {
    const source = `github.com/fluxcd/${name}`;
    const binary = await cached({ name, module: "flux", package: source, stamp: "" }, process.env);
    const definitions = join(await sourcesOf("flux", source), "config/crd/bases");
    await sh(`kubectl create -f ${definitions}; kubectl wait --for condition=Established -f ${definitions}`);
    const environment = [`KUBECONFIG=${kubeconfig}`, `TMPDIR=${folder}`, "RUNTIME_NAMESPACE=flux-system"];
    processes.start(name, "/usr/bin/env", [
      "-i",
      ...environment,
      binary,
      "--metrics-addr=0",
      "--health-addr=0",
      ...(await options()),
    ]);
  };
  await start("source-controller", async () => {
    const address = `127.0.0.1:${await freePort()}`;
    const storage = mkdtempSync(join(folder, "storage-"));
    return [`--storage-path=${storage}`, `--storage-addr=${address}`, `--storage-adv-addr=${address}`];
  });
  await start("kustomize-controller", async () => ["--requeue-dependency=1s"]);
  return processes.running.map(({ pid }) => pid);
}
