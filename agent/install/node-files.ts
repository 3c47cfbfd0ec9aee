/** This file finds out where a node's containerd reads the settings of registries. */
import { posix } from "node:path";
import { AppError } from "../../shared/errors.ts";
import { type KubeObject, objectAt } from "../../shared/kubernetes/kube-object.ts";

export interface NodeFiles {
  /** This is containerd's `config_path`. */
  hosts: string;
  /** At each start, k3s and RKE2 write the files in `hosts` again from this file. */
  registries: string;
}

const HOSTS = "agent/etc/containerd/certs.d";
export const K3S_HOSTS: string = `/var/lib/rancher/k3s/${HOSTS}`;
export const K3S_REGISTRIES = "/etc/rancher/k3s/registries.yaml";

/**
 * k3s and RKE2 write their options into an annotation of the node, including those from their
 * configuration files. `folder` is the value of `--images`, whose default stands for the folder
 * that these options lead to. Returns an error if they do not say which files count.
 */
export function nodeFilesOf({ metadata }: KubeObject, folder: string): NodeFiles | AppError {
  const annotations = objectAt(metadata, "annotations");
  const program = ["rke2", "k3s"].find((name) => `${name}.io/node-args` in annotations);
  if (program === undefined) return { hosts: folder, registries: K3S_REGISTRIES };
  const args = parseArguments(annotations[`${program}.io/node-args`]);
  const valueOf = (...names: string[]): string | undefined =>
    args.findLast((_, index) => names.includes(args[index - 1] ?? ""));
  const refuse = (message: string, fix: string): AppError =>
    new AppError("usage", `${program} on the node ${metadata.name} ${message}`, { fix });
  const isDefault = folder === K3S_HOSTS;
  const usesDocker = args.includes("--docker") && valueOf("--docker") !== "false";
  if (isDefault && (usesDocker || valueOf("--container-runtime-endpoint"))) {
    const fix = "if that runtime is containerd, name its `config_path`: --images /etc/containerd/certs.d";
    return refuse("does not use its own containerd", fix);
  }
  const dataDir = valueOf("--data-dir", "-d") ?? `/var/lib/rancher/${program}`;
  const files = {
    hosts: isDefault ? posix.join(dataDir, HOSTS) : folder,
    registries: valueOf("--private-registry") ?? `/etc/rancher/${program}/registries.yaml`,
  };
  const relative = Object.values(files).find((path) => !posix.isAbsolute(path));
  if (relative === undefined) return files;
  return refuse(`has the relative path ${relative} in its options`, `start ${program} with absolute paths`);
}

function parseArguments(annotation: unknown): string[] {
  try {
    return [JSON.parse(String(annotation)) as unknown].flat().map(String);
  } catch {
    return [];
  }
}
