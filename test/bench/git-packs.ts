import { execFileSync } from "node:child_process";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { indexPack as indexWithLibrary, readBlob } from "isomorphic-git";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { PackFolder } from "../../shared/source/git-pack-folder.ts";
import { indexPack } from "../../shared/source/git-pack-index.ts";
import { RecentObjects } from "../../shared/source/git-pack-reader.ts";
import { type BenchResult, figureOf, machine, percentile } from "./figures.ts";

const SITES = 10_000;
const LIMITS = { objectBytes: 2 ** 24, totalBytes: 2 ** 30, objects: 100_000 };

/** What a new hub does with the records of all sites: it indexes their pack, and reads each file. */
export async function gitPacks(args: string[]): Promise<BenchResult> {
  const runs = Number(parseArgs({ args, options: { runs: { type: "string", default: "3" } } }).values.runs);
  const before = machine();
  using folder = fs.mkdtempDisposableSync(join(tmpdir(), "skerry-packs-"));
  const { pack, ids } = packOfRecords(join(folder.path, "origin"));
  const [own, library]: [number[], number[]] = [[], []];
  for (let run = 0; run < runs; run += 1) {
    const gitdir = join(folder.path, `copy-${run}`);
    const packs = join(gitdir, "objects/pack");
    fs.mkdirSync(packs, { recursive: true });
    fs.writeFileSync(join(packs, "pack-1.pack"), pack);
    own.push(
      await processorMs(() => {
        const recent = new RecentObjects(LIMITS.objectBytes);
        fs.writeFileSync(join(packs, "pack-1.idx"), indexPack(pack, LIMITS, { recent, stored: () => null }).index);
        const stored = new PackFolder(packs, recent);
        for (const id of ids) stored.read(id, "blob");
      }),
    );
    library.push(
      await processorMs(async () => {
        const cache = {};
        await indexWithLibrary({ fs, dir: packs, gitdir, filepath: "pack-1.pack", cache });
        for (const oid of ids) await readBlob({ fs, gitdir, oid, cache });
      }),
    );
  }
  const peer = { name: "isomorphic-git", value: percentile(library, 0.5) };
  const figure = figureOf(`processor time for the records of ${SITES} sites`, "ms", own, { peer });
  return { name: "git-packs", machine: before, runs, figures: [figure] };
}

/** Each site has a record and a signature. */
function packOfRecords(gitdir: string): { pack: Buffer; ids: string[] } {
  const git = (args: string[], input = ""): Buffer =>
    execFileSync("git", ["--git-dir", gitdir, ...args], { input, maxBuffer: LIMITS.totalBytes });
  const texts = Array.from({ length: SITES }, (_, site) => [
    JSON.stringify({ id: `s-${site}`, bundles: ["*"], labels: { ring: "shop" }, key: sha256Hex(`key ${site}`) }),
    sha256Hex(`signature ${site}`).repeat(4),
  ]).flat();
  git(["init", "--quiet", "--bare"]);
  git(["fast-import", "--quiet"], texts.map((text) => `blob\ndata ${text.length}\n${text}\n`).join(""));
  const ids = git(["cat-file", "--batch-all-objects", "--batch-check=%(objectname)"]).toString().trim().split("\n");
  return { pack: git(["pack-objects", "--quiet", "--stdout", "--delta-base-offset"], ids.join("\n")), ids };
}

async function processorMs(work: () => void | Promise<void>): Promise<number> {
  const start = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(start);
  return (user + system) / 1000;
}
