import { execFileSync } from "node:child_process";
import { mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { downloadImage } from "../../agent/features/images/download-image.ts";
import { ImageStore } from "../../agent/features/images/image-store.ts";
import { AppError } from "../../shared/errors.ts";
import { imagePath } from "../../shared/images/image-layout.ts";
import { httpMirrorSource } from "../../shared/source/http-mirror.ts";
import type { OpenFile } from "../../shared/source/source.ts";
import { type Line, openLine } from "../lab/git/line.ts";
import { startStaticServer } from "../lab/mirror/server.ts";
import { imageOf, type TestImage, writeBlobs, writeDelta } from "../support/oci-image.ts";
import { type BenchResult, type Figure, figureOf, machine } from "./figures.ts";
import { hubUnderDownloads } from "./image-hub.ts";
import { type LayerPair, realLayers } from "./image-layers.ts";
import { agentWithLayer } from "./image-memory.ts";

const CUTS = 100;

/** `--only wire|memory|hub`. It needs npm, pip, Go, zstd, curl, and what `test:k8s` needs. */
export async function imageUpdate(args: string[]): Promise<BenchResult> {
  const { only } = parseArgs({ args, options: { only: { type: "string" } } }).values;
  const before = machine();
  const parts: Readonly<Record<string, () => Promise<Figure[]>>> = {
    wire: onTheWire,
    memory: async () => [...(await agentWithLayer(100)), ...(await agentWithLayer(1000))],
    hub: hubUnderDownloads,
  };
  const figures: Figure[] = [];
  for (const [name, measure] of Object.entries(parts)) if ((only ?? name) === name) figures.push(...(await measure()));
  return { name: "image-update", machine: before, runs: 1, figures };
}

async function onTheWire(): Promise<Figure[]> {
  const pairs = realLayers();
  const [npm, python] = pairs as [LayerPair, LayerPair];
  const updates: Update[] = [];
  for (const pair of pairs) updates.push(await measureUpdate(pair));
  const unrelated = await measureUpdate({ name: "an unrelated image", before: npm.before, after: python.after });
  const small = updates.slice(0, 3);
  const pull = ({ pulled }: Update) => ({ name: "plain pull", value: pulled });
  return [
    ...updates.flatMap((update) => [
      figureOf(`${update.name}: on the wire`, "B", [update.wire], { peer: pull(update) }),
      figureOf("  its delta", "B", [update.delta], {
        peer: { name: "zstd -12 --patch-from", value: update.patch },
        ...(small.includes(update) && { goal: { of: "max", atMost: 1.2 * update.patch } }),
      }),
    ]),
    figureOf(
      "the first three, as a share of the pull",
      "%",
      small.map(({ wire, pulled }) => (100 * wire) / pulled),
      {
        goal: { of: "median", atMost: 1 },
      },
    ),
    figureOf(unrelated.name, "B", [unrelated.wire], {
      peer: pull(unrelated),
      goal: { of: "max", atMost: 1.05 * unrelated.pulled },
    }),
    await measureCuts(imageOf([python.after])),
    figureOf(
      "disk at the site, of the compressed size of both images",
      "%",
      updates.map(({ disk }) => 100 * disk),
      {
        goal: { of: "max", atMost: 130 },
      },
    ),
  ];
}

interface Update {
  name: string;
  /** Bytes in both directions, with HTTP: of the update, and of the same download without a delta. */
  wire: number;
  pulled: number;
  delta: number;
  patch: number;
  disk: number;
}

function measureUpdate({ name, before, after }: LayerPair): Promise<Update> {
  const [old, next] = [imageOf([before]), imageOf([after])];
  return withMirror([old, next], async ({ dir, mirror, line, download }) => {
    const pulled = await line.spent(() => download("empty", next));
    const delta = await writeDelta(mirror, old, next);
    await download("site", old);
    const wire = await line.spent(() => download("site", next));
    const [a, b] = [join(dir, "a.tar"), join(dir, "b.tar")];
    writeFileSync(a, before);
    writeFileSync(b, after);
    const patch = execFileSync("zstd", ["-12", "-qq", "-c", `--patch-from=${a}`, b], { maxBuffer: 2 ** 30 }).length;
    const files = readdirSync(join(dir, "site"), { recursive: true, encoding: "utf8" });
    const stored = files.reduce((sum, file) => sum + 512 * statSync(join(dir, "site", file)).blocks, 0);
    const compressed = [old, next].flatMap(({ layers }) => layers).reduce((sum, { size }) => sum + size, 0);
    return { name, wire, pulled, delta, patch, disk: stored / compressed };
  });
}

function measureCuts(image: TestImage): Promise<Figure> {
  return withMirror([image], async ({ line, download }) => {
    const uncut = await line.spent(() => download("uncut", image));
    line.cutEvery(Math.floor(uncut / CUTS));
    const { connections } = line.counted;
    const cut = await line.spent(() => download("cut", image));
    return figureOf(`a download that is cut ${line.counted.connections - connections - 1} times`, "B", [cut], {
      peer: { name: "uncut", value: uncut },
      goal: { of: "max", atMost: 1.05 * uncut },
    });
  });
}

interface Stage {
  dir: string;
  mirror: string;
  line: Line;
  /** Into the store of this name, as the agent does it. */
  download(site: string, image: TestImage): Promise<void>;
}

async function withMirror<T>(images: readonly TestImage[], measure: (stage: Stage) => Promise<T>): Promise<T> {
  const dir = mkdtempSync(join(tmpdir(), "skerry-image-update-"));
  const mirror = join(dir, "mirror");
  for (const image of images) writeBlobs(mirror, image);
  const web = await startStaticServer(mirror);
  const line = await openLine({ port: web.port });
  const download = async (site: string, { digest }: TestImage): Promise<void> => {
    const source = httpMirrorSource({ url: `http://127.0.0.1:${line.port}` });
    const store = new ImageStore(join(dir, site));
    const wanted = { digest, platform: "linux/amd64", repository: "app" };
    const deps = {
      store,
      open: source.imageFile as OpenFile,
      freeSpace: () => 1e12,
      onProgress: () => {},
      onBadDelta: fail,
    };
    while (store.completeImage(wanted) === null) {
      await downloadImage(wanted, deps).then(
        (image) => image ?? fail(new Error(`the mirror has no ${imagePath.blob(digest)}`)),
        (error: Error) => (error instanceof AppError && error.code === "unreachable") || fail(error),
      );
    }
    await source.close();
  };
  try {
    return await measure({ dir, mirror, line, download });
  } finally {
    await Promise.all([line.stop(), web.stop()]);
    rmSync(dir, { recursive: true, force: true });
  }
}

function fail(error: Error): never {
  throw error;
}
