import { mkdtemp, rm, writeFile } from "node:fs/promises";
import os from "node:os";
import path from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { findBinaries } from "./binaries.ts";

let folder: string;

beforeEach(async () => {
  folder = await mkdtemp(path.join(os.tmpdir(), "skerry-binaries-"));
});
afterEach(async () => {
  vi.unstubAllEnvs();
  await rm(folder, { recursive: true });
});

async function put(...names: string[]): Promise<void> {
  for (const name of names) await writeFile(path.join(folder, name), "");
}

test("a folder of envtest runs no workloads, and names the tests that it cannot run", async () => {
  await put("kube-apiserver", "etcd", "kubectl");
  const binaries = await findBinaries({ KUBEBUILDER_ASSETS: folder });
  expect(binaries.apiServer).toBe(path.join(folder, "kube-apiserver"));
  expect(binaries.workloads).toBeNull();
  const because = "KUBEBUILDER_ASSETS has no kube-controller-manager, kube-scheduler, kwok, kwok-stages.yaml";
  expect(binaries.cannotRun).toEqual([
    `workloads becoming ready: ${because}`,
    `garbage collection: ${because}`,
    `namespace deletion: ${because}`,
  ]);
});

test("a folder with all binaries runs all tests", async () => {
  await put(
    "kube-apiserver",
    "etcd",
    "kubectl",
    "kube-controller-manager",
    "kube-scheduler",
    "kwok",
    "kwok-stages.yaml",
  );
  const binaries = await findBinaries({ KUBEBUILDER_ASSETS: folder });
  expect(binaries.workloads?.kwok).toBe(path.join(folder, "kwok"));
  expect(binaries.cannotRun).toEqual([]);
});

test("refuses a folder that lacks a required binary", async () => {
  await put("kube-apiserver", "kubectl");
  await expect(findBinaries({ KUBEBUILDER_ASSETS: folder })).rejects.toMatchObject({
    code: "config",
    message: "KUBEBUILDER_ASSETS has no etcd",
    where: folder,
  });
});

test("says what to install where the cache is empty and Go is missing", async () => {
  vi.stubEnv("PATH", folder);
  await expect(findBinaries({ SKERRY_CACHE: folder })).rejects.toMatchObject({
    code: "config",
    message: "building Kubernetes needs Go",
    fix: expect.stringContaining("install Go 1.27 or newer"),
  });
});

test("says so where the cache is empty and Go is too old", async () => {
  await writeFile(path.join(folder, "go"), "#!/bin/sh\necho go1.26.8\n", { mode: 0o755 });
  vi.stubEnv("PATH", `${folder}:${process.env["PATH"]}`);
  await expect(findBinaries({ SKERRY_CACHE: folder })).rejects.toMatchObject({
    code: "config",
    message: "building Kubernetes needs Go 1.27, this is go1.26.8",
  });
});
