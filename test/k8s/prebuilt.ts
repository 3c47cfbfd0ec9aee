import { execFile } from "node:child_process";
import { rename, rm } from "node:fs/promises";
import path from "node:path";
import { promisify } from "node:util";
import { AppError } from "../../shared/errors.ts";
import { cacheFolder, exists, progress } from "./build.ts";

/** Packages of conda-forge, with their versions. */
export const PREBUILT = {
  "kubernetes-server": "1.34.3",
  "kubernetes-client": "1.34.3",
  etcd: "3.4.16",
  traefik: "3.7.1",
  coredns: "1.8.4",
  cosign: "3.0.4",
  kustomize: "5.8.1",
  "kubernetes-helm": "4.2.0",
  "go-sops": "3.13.1",
  vault: "1.21.4",
  conftest: "0.68.0",
  "kyverno-cli": "1.17.1",
  restic: "0.18.1",
  act: "0.2.87",
  flux: "2.8.8",
} as const;
export type PrebuiltPackage = keyof typeof PREBUILT;

/** Where the programs of a package are, once it is installed. */
export function prebuiltFolder(name: PrebuiltPackage, environment: NodeJS.ProcessEnv): string {
  return path.join(cacheFolder(environment), `${name}-${PREBUILT[name]}`, "bin");
}

/**
 * The folder with the programs of a package, which micromamba installs once. Throws `AppError`:
 * "config" where micromamba is missing, "unreachable" where it fails.
 */
export async function prebuilt(name: PrebuiltPackage, environment: NodeJS.ProcessEnv = process.env): Promise<string> {
  const folder = prebuiltFolder(name, environment);
  if (await exists(folder)) return folder;
  const wanted = `${name}=${PREBUILT[name]}`;
  const prefix = path.dirname(folder);
  // An interrupted install must not look complete. These programs can be moved.
  const unfinished = `${prefix}.${process.pid}`;
  progress(`installing ${wanted}, once`);
  try {
    const channel = ["--override-channels", "--channel", "conda-forge"];
    await promisify(execFile)("micromamba", ["create", "--yes", "--quiet", "--prefix", unfinished, ...channel, wanted]);
    await rename(unfinished, prefix);
  } catch (cause) {
    // Another run was faster.
    if (await exists(folder)) return folder;
    if ((cause as NodeJS.ErrnoException).code === "ENOENT") {
      throw new AppError("config", `installing ${wanted} needs micromamba`, {
        fix: "install micromamba (https://mamba.readthedocs.io)",
      });
    }
    throw new AppError("unreachable", `cannot install ${wanted}`, { cause, fix: "check the access to conda-forge" });
  } finally {
    await rm(unfinished, { recursive: true, force: true });
  }
  return folder;
}
