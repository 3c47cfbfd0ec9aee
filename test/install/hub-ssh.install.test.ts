import { execFile } from "node:child_process";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { arch, tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, it, onTestFinished } from "vitest";
import { Undo } from "../lab/demo/undo.ts";
import { cloneOverSsh, releaseOverSsh } from "../lab/git/ssh-fleet.ts";
import { baseOptions, launcher, loadImage } from "./images.ts";

const run = promisify(execFile);

it("the hub's image has neither git nor ssh, and serves a release that it has read over SSH", async () => {
  process.env["BUILDAH_ISOLATION"] ??= "chroot";
  const undo = new Undo();
  onTestFinished(() => undo.all());
  const folder = await mkdtemp(join(tmpdir(), "skerry-hub-image-"));
  undo.add(() => rm(folder, { recursive: true, force: true }));
  const [checkout, archive] = [join(folder, "clone"), join(folder, "hub.tar")];
  await run("git", ["clone", "--quiet", join(import.meta.dirname, "../.."), checkout]);
  const platform = `linux/${arch() === "x64" ? "amd64" : arch()}`;
  const build = ["build", "--network=host", `--platform=${platform}`, `--build-arg=BUILDPLATFORM=${platform}`];
  const image = ["--file=Dockerfile.hub", `--tag=oci-archive:${archive}`, ...(await baseOptions()), "."];
  await run("buildah", [...build, ...image], { cwd: checkout, maxBuffer: 2 ** 26 });

  const [buildah = "", ...shell] = await loadImage(archive, "sh");
  const inside = async (script: string) => (await run(buildah, [...shell, "-c", script])).stdout;
  expect(await inside("command -v git; command -v ssh; command -v node")).toBe("/nodejs/bin/node\n");
  expect(await inside("busybox cat /app/dist/licenses.txt")).toMatch(/^ssh2 \S+ \(MIT\)\n\nCopyright/m);
  const { components } = JSON.parse(await inside("busybox cat /app/sbom.cdx.json"));
  expect(components).toContainEqual(expect.objectContaining({ name: "ssh2", licenses: [{ license: { id: "MIT" } }] }));

  await run("cp", ["-al", join(import.meta.dirname, "../../node_modules"), checkout]);
  await run(process.execPath, ["build.ts"], { cwd: checkout });
  const [command = "", ...args] = await loadImage(archive);
  await writeFile(join(checkout, "dist/skerry-hub.js"), launcher(command, args));
  await releaseOverSsh(undo, await cloneOverSsh(undo, join(checkout, "dist")));
});
