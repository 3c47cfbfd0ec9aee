import { execFile, execFileSync } from "node:child_process";
import { createHash, hash } from "node:crypto";
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { gzipSync } from "node:zlib";

export const REGISTRY_PORT = 21500;
export const REGISTRY: string = `registry.wan.test:${REGISTRY_PORT}`;

/** An OCI descriptor. */
export interface Layer {
  mediaType: string;
  digest: string;
  size: number;
  /** Of a compressed one: the digest of its tar file. */
  diffId?: string;
}

export interface AppImage {
  /** A shell script that replaces the web server on port 8080. */
  script?: string;
  /** More files, all executable. The server has /www, and runs those in /www/cgi-bin. */
  files?: Readonly<Record<string, string>>;
  /** Adds further files to the folder of its own layer. */
  add?: (root: string) => void;
  /** Bytes that no other image has. */
  megabytes?: number;
  /** Compresses its own layer. */
  gzip?: true;
  /** The container runs as this user instead of root. */
  user?: number;
}

/** Writes a file, and makes the folders on its way. */
export function putFile(file: string, content: string | Uint8Array): void {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, content, { mode: 0o755 });
}

/**
 * Makes images in the storage of the WAN's registry. Layers are not compressed, which saves seconds
 * of processor time for each node.
 */
export class Registry {
  private readonly folder: string;
  private readonly shared = new Map<(root: string) => void, Promise<Layer>>();

  constructor(folder: string) {
    this.folder = folder;
  }

  /** Busybox that answers with the tag of `NAME:TAG`. Returns the reference with its digest. */
  async pushApp(name: string, { script, files = {}, megabytes = 0, gzip, add, user }: AppImage = {}): Promise<string> {
    const own = await this.layer((root) => {
      putFile(join(root, "www/index.html"), name.slice(name.indexOf(":") + 1));
      const filler = createHash("shake128", { outputLength: megabytes * 1e6 });
      putFile(join(root, "filler"), filler.update(name).digest());
      for (const [file, content] of Object.entries(files)) putFile(join(root, file), content);
      add?.(root);
    }, gzip);
    return this.push(name, [await this.sharedLayer(addBusybox), own], {
      Entrypoint: ["/bin/sh", "-c", script ?? "exec httpd -f -p 8080 -h /www"],
      Env: ["PATH=/bin", `IMAGE=${name}`],
      ...(user !== undefined && { User: String(user) }),
    });
  }

  /** A layer with the files that `fill` puts into a folder. */
  async layer(fill: (root: string) => void, gzip = false): Promise<Layer> {
    const scratch = mkdtempSync(join(this.folder, "layer-"));
    const root = join(scratch, "root");
    mkdirSync(root);
    fill(root);
    const args = ["-C", root, "--sort=name", "--mtime=@0", "--mode=a+rX", "-c", "."];
    const { stdout } = await promisify(execFile)("tar", args, { encoding: "buffer", maxBuffer: 2 ** 30 });
    rmSync(scratch, { recursive: true });
    if (!gzip) return this.blob("layer.v1.tar", stdout);
    return { ...this.blob("layer.v1.tar+gzip", gzipSync(stdout)), diffId: `sha256:${hash("sha256", stdout)}` };
  }

  /** As `layer`, but made only once. */
  async sharedLayer(fill: (root: string) => void): Promise<Layer> {
    const layer = this.shared.get(fill) ?? this.layer(fill);
    this.shared.set(fill, layer);
    return await layer;
  }

  /** `name`: `NAME:TAG`. `settings`: the field `config` of an OCI image. */
  push(name: string, layers: readonly Layer[], settings: object, architecture = "amd64"): string {
    const json = (type: string, value: object) => this.blob(type, Buffer.from(JSON.stringify(value)));
    const rootfs = { type: "layers", diff_ids: layers.map(({ digest, diffId }) => diffId ?? digest) };
    const config = json("config.v1+json", { os: "linux", architecture, rootfs, config: settings });
    const mediaType = "application/vnd.oci.image.manifest.v1+json";
    const { digest } = json("manifest.v1+json", { schemaVersion: 2, mediaType, config, layers });
    const [repository, tag] = name.split(":");
    const link = (path: string, to: string) =>
      putFile(this.stored(`repositories/${repository}/${path.replace(":", "/")}/link`), to);
    for (const blob of [config, ...layers]) link(`_layers/${blob.digest}`, blob.digest);
    link(`_manifests/revisions/${digest}`, digest);
    link(`_manifests/tags/${tag}/current`, digest);
    return `${REGISTRY}/${name}@${digest}`;
  }

  /** Writes an image of `push` to a file that containerd can import, as k3s does at its start. */
  archive(image: string, file: string): void {
    const [name = "", digest = ""] = image.split("@");
    const layout = mkdtempSync(join(this.folder, "archive-"));
    const copy = (of: string): Buffer => {
      const hex = of.slice("sha256:".length);
      const bytes = readFileSync(this.stored(`blobs/sha256/${hex.slice(0, 2)}/${hex}/data`));
      putFile(join(layout, "blobs/sha256", hex), bytes);
      return bytes;
    };
    const manifest = copy(digest);
    const { mediaType, config, layers } = JSON.parse(manifest.toString()) as Record<"config", Layer> & {
      mediaType: string;
      layers: Layer[];
    };
    for (const part of [config, ...layers]) copy(part.digest);
    const annotations = { "io.containerd.image.name": `${name.replace(/:[^:/]*$/, "")}@${digest}` };
    const manifests = [{ mediaType, digest, size: manifest.length, annotations }];
    putFile(join(layout, "index.json"), JSON.stringify({ schemaVersion: 2, manifests }));
    putFile(join(layout, "oci-layout"), '{"imageLayoutVersion":"1.0.0"}');
    execFileSync("tar", ["-C", layout, "-cf", file, "."]);
    rmSync(layout, { recursive: true });
  }

  private blob(type: string, bytes: Uint8Array): Layer {
    const hex = hash("sha256", bytes);
    const file = this.stored(`blobs/sha256/${hex.slice(0, 2)}/${hex}/data`);
    if (!existsSync(file)) putFile(file, bytes);
    return { mediaType: `application/vnd.oci.image.${type}`, digest: `sha256:${hex}`, size: bytes.length };
  }

  private stored(path: string): string {
    return join(this.folder, "registry/docker/registry/v2", path);
  }
}

function addBusybox(root: string): void {
  cpSync("/bin/busybox", join(root, "bin/busybox"));
  mkdirSync(join(root, "tmp"));
  putFile(join(root, "etc/passwd"), "root:x:0:0::/:/bin/sh\n");
  const tools = execFileSync("/bin/busybox", ["--list"], { encoding: "utf8" }).trim().split("\n");
  for (const tool of tools) if (tool !== "busybox") symlinkSync("busybox", join(root, "bin", tool));
}
