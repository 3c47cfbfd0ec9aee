import { execFile, spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { access, mkdir, readdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import os from "node:os";
import path from "node:path";
import { performance } from "node:perf_hooks";
import { promisify } from "node:util";
import { AppError } from "../../shared/errors.ts";

/** The oldest and the newest supported Kubernetes. */
export const KUBERNETES = { oldest: "1.30.14", newest: "1.37.3" } as const;
export type KubernetesRelease = keyof typeof KUBERNETES;

const STAGES_FILE = "kwok-stages.yaml";

/**
 * Stages of kwok: nodes report that they run; pods start, complete where they belong to a Job, and
 * are deleted at once.
 */
const STAGES = [
  "node/fast/node-initialize.yaml",
  "node/heartbeat-with-lease/node-heartbeat-with-lease.yaml",
  "pod/fast/pod-ready.yaml",
  "pod/fast/pod-complete.yaml",
  "pod/fast/pod-delete.yaml",
];

const GO_FOLDER = path.join(import.meta.dirname, "go");

export interface Recipe {
  name: string;
  /** The folder under `go/` with the Go module. Its go.sum pins all sources. */
  module: string;
  package: string;
  /** More linker flags. */
  stamp: string;
}

/** A command of Kubernetes, with its version built in as in a release. */
export function kubernetesRecipe(release: KubernetesRelease, name: string): Recipe {
  const version = KUBERNETES[release];
  const [major, minor] = version.split(".");
  const stamp = [`gitVersion=v${version}`, `gitMajor=${major}`, `gitMinor=${minor}`]
    .map((value) => `-X k8s.io/component-base/version.${value}`)
    .join(" ");
  return { name, module: `kubernetes-${release}`, package: `k8s.io/kubernetes/cmd/${name}`, stamp };
}

const run = promisify(execFile);

/**
 * The path of a binary in the cache ($SKERRY_CACHE or ~/.cache/skerry). Go builds a missing one.
 * The folder of a module has a hash of its files and build flags in its name. Throws `AppError`:
 * "config" where Go is missing or too old, "unreachable" where the build fails.
 */
export async function cached(recipe: Recipe, environment: NodeJS.ProcessEnv): Promise<string> {
  const file = path.join(await folderOf(recipe, environment), recipe.name);
  if (!(await exists(file))) {
    await requireGo();
    await build(recipe, path.dirname(file));
  }
  return file;
}

export function cacheFolder(environment: NodeJS.ProcessEnv): string {
  return environment["SKERRY_CACHE"] ?? path.join(os.homedir(), ".cache", "skerry");
}

function flagsOf({ module, stamp }: Recipe): string[] {
  // Inlining takes a third of the compiler's time. Kubernetes is busy enough to need it, and Flux
  // needs it because a benchmark compares its speed.
  const needsInlining = module.startsWith("kubernetes-") || module === "flux";
  const gcflags = needsInlining ? "all=-dwarf=false" : "all=-dwarf=false -l";
  return ["-trimpath", "-buildvcs=false", "-gcflags", gcflags, "-ldflags", `-s -w ${stamp}`];
}

async function folderOf(recipe: Recipe, environment: NodeJS.ProcessEnv): Promise<string> {
  const { module } = recipe;
  const hash = createHash("sha256").update(flagsOf(recipe).join(" "));
  const files = await readdir(path.join(GO_FOLDER, module));
  for (const file of files.toSorted()) hash.update(await readFile(path.join(GO_FOLDER, module, file))).update("\0");
  return path.join(cacheFolder(environment), `${module}-${hash.digest("hex").slice(0, 12)}`);
}

export async function exists(file: string): Promise<boolean> {
  return await access(file).then(
    () => true,
    () => false,
  );
}

/** Renames the finished binary to its place, so that an interrupted build leaves none. */
async function build(recipe: Recipe, folder: string): Promise<void> {
  const cwd = path.join(GO_FOLDER, recipe.module);
  const unfinished = path.join(folder, `.${recipe.name}.${process.pid}`);
  await mkdir(folder, { recursive: true });
  progress(`building ${recipe.name} of ${recipe.module}, once`);
  const begin = performance.now();
  try {
    await go(["build", ...flagsOf(recipe), "-o", unfinished, recipe.package], cwd);
    await rename(unfinished, path.join(folder, recipe.name));
  } finally {
    await rm(unfinished, { force: true });
  }
  progress(`built ${recipe.name} in ${Math.round((performance.now() - begin) / 1000)} s`);
}

/** The stages from the module of `kwok`, written next to the binary. */
export async function cachedStages(kwok: string): Promise<string> {
  const file = path.join(path.dirname(kwok), STAGES_FILE);
  if (await exists(file)) return file;
  const sources = await sourcesOf("kwok", "sigs.k8s.io/kwok");
  const unfinished = `${file}.${process.pid}`;
  const stages = STAGES.map((stage) => readFile(path.join(sources, "kustomize/stage", stage), "utf8"));
  await writeFile(unfinished, (await Promise.all(stages)).join("---\n"));
  await rename(unfinished, file);
  return file;
}

/** Returns the folder with the pinned sources of a dependency of a module under `go/`. */
export async function sourcesOf(module: string, dependency: string): Promise<string> {
  const options = { cwd: path.join(GO_FOLDER, module), env: goEnvironment() };
  return JSON.parse((await run("go", ["mod", "download", "-json", dependency], options)).stdout).Dir;
}

/** Throws `AppError` "config" unless a Go that can build the newest Kubernetes is on the path. */
export async function requireGo(): Promise<void> {
  const fix =
    "install Go 1.27 or newer (https://go.dev/dl), or point KUBEBUILDER_ASSETS at a folder with kube-apiserver, " +
    "etcd and kubectl, or SKERRY_TEST_KUBECONFIG at a cluster's kubeconfig";
  let version: string;
  try {
    // Go may switch to the toolchain that the module names, so it runs in the folder of the module.
    const answer = await run("go", ["env", "GOVERSION"], { cwd: path.join(GO_FOLDER, "etcd"), env: goEnvironment() });
    version = answer.stdout.trim();
  } catch (cause) {
    throw new AppError("config", `building Kubernetes needs Go`, { fix, cause });
  }
  const [, major, minor] = /^go(\d+)\.(\d+)/.exec(version) ?? [];
  if (Number(major) > 1 || (Number(major) === 1 && Number(minor) >= 27)) return;
  throw new AppError("config", `building Kubernetes needs Go 1.27, this is ${version}`, { fix });
}

export function progress(line: string): void {
  process.stderr.write(`k8s: ${line}\n`);
}

/**
 * A `go.work` file or vendor setting of the user must not change the sources. The compiler is
 * faster when it collects garbage less often.
 */
function goEnvironment(): NodeJS.ProcessEnv {
  return { ...process.env, CGO_ENABLED: "0", GOWORK: "off", GOGC: "400" };
}

async function go(args: string[], cwd: string): Promise<void> {
  const child = spawn("go", args, { cwd, env: goEnvironment(), stdio: ["ignore", "ignore", "pipe"] });
  const lines: string[] = [];
  child.stderr.setEncoding("utf8").on("data", (text: string) => lines.push(text));
  const code = await new Promise<number | null>((resolve, reject) => child.on("error", reject).on("close", resolve));
  if (code === 0) return;
  const tail = lines.join("").trimEnd().split("\n").slice(-20).join("\n");
  throw new AppError("unreachable", `go ${args[0]} failed: ${tail}`, {
    where: cwd,
    fix: "building needs the Go module proxy and 5 GB of disk, once",
  });
}
