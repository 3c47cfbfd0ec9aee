import { execFile, spawn } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { HttpClient, readBody } from "../../shared/http/http-client.ts";
import { selfSigned } from "../../shared/tls/certificate.ts";
import { freePort } from "../support/free-port.ts";

const run = promisify(execFile);

/** The base images: with `SKERRY_BASE_IMAGES=pull` those of the Dockerfiles, else similar ones. */
export async function baseOptions(): Promise<string[]> {
  if (process.env["SKERRY_BASE_IMAGES"] === "pull") return [];
  await run(join(import.meta.dirname, "base-images.sh"));
  const npmrc = join(homedir(), ".npmrc");
  return [
    "--pull-never",
    "--build-arg=NODE_IMAGE=localhost/node",
    "--build-arg=RUNTIME_IMAGE=localhost/runtime",
    ...(existsSync(npmrc) ? [`--volume=${npmrc}:/root/.npmrc:ro`] : []),
  ];
}

/** Builds a release into `out/` of a checkout, and pushes its images. Returns the output. */
export async function buildRelease(options: { checkout: string; tag: string; registry: string }): Promise<string> {
  process.env["BUILDAH_ISOLATION"] ??= "chroot";
  const { checkout, tag, registry } = options;
  const args = [tag, registry, ...(await baseOptions())];
  const { stdout } = await run("release/build.sh", args, { cwd: checkout, maxBuffer: 2 ** 26 });
  return stdout;
}

/** Loads an archive. Returns the command that runs the program of its image, or another program. */
export async function loadImage(archive: string, other?: string): Promise<string[]> {
  const { stdout: image } = await run("buildah", ["pull", "--quiet", `oci-archive:${archive}`]);
  const format = "{{range .OCIv1.Config.Entrypoint}}{{println .}}{{end}}";
  const { stdout: entrypoint } = await run("buildah", ["inspect", "--type", "image", "--format", format, image.trim()]);
  const { stdout: container } = await run("buildah", ["from", "--pull-never", image.trim()]);
  // The programs share the temporary folder and 127.0.0.1.
  const start = ["run", "--user", "0", "--volume", "/tmp:/tmp", container.trim(), "--"];
  return ["buildah", ...start, ...(other === undefined ? entrypoint.trim().split("\n") : [other])];
}

export interface Registry {
  address: string;
  /** What it answers for the name of an image: one entry for each platform. */
  manifestsOf(image: string): Promise<{ digest: string; platform: { architecture: string } }[]>;
  stop(): Promise<void>;
}

/** Starts a container registry, and makes buildah trust its certificate. */
export async function startRegistry(folder: string): Promise<Registry> {
  const address = `127.0.0.1:${await freePort()}`;
  const config = join(folder, "registry.yml");
  const key = join(folder, "registry.key");
  const certificate = join(folder, "registry.crt");
  const pair = selfSigned(["127.0.0.1"], Date.now());
  writeFileSync(key, pair.key);
  writeFileSync(certificate, pair.cert);
  const storage = { filesystem: { rootdirectory: join(folder, "registry") } };
  const http = { addr: address, tls: { key, certificate } };
  writeFileSync(config, JSON.stringify({ version: "0.1", storage, http }));
  process.env["SSL_CERT_FILE"] = certificate;
  const server = spawn("docker-registry", ["serve", config], { stdio: "ignore" });
  const client = new HttpClient({ url: `https://${address}`, pins: pair.cert, idleTimeoutMs: 60_000 });
  return {
    address,
    manifestsOf: async (image) => {
      const [name = "", tag = ""] = image.slice(address.length + 1).split(":");
      const accept =
        "application/vnd.oci.image.index.v1+json, application/vnd.docker.distribution.manifest.list.v2+json";
      const url = `https://${address}/v2/${name}/manifests/${tag}`;
      const response = await client.request({ method: "GET", url, headers: { accept }, maxBytes: 1e6 });
      return JSON.parse(Buffer.from(await readBody(response)).toString()).manifests;
    },
    stop: async () => {
      await client.close();
      server.kill();
    },
  };
}

/** A script that runs a command with its own arguments, and ends with it. */
export function launcher(command: string, args: readonly string[]): string {
  return `import { spawn } from "node:child_process";
const args = [...${JSON.stringify(args)}, ...process.argv.slice(2)];
const child = spawn(${JSON.stringify(command)}, args, { stdio: "inherit" });
process.on("SIGTERM", () => child.kill("SIGTERM"));
child.on("exit", (code) => process.exit(code ?? 1));
`;
}
