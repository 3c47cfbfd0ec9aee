import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pull } from "../../agent/sources/pull.ts";
import { NO_TRUST, type Trust } from "../../agent/sources/trust.ts";
import { sqliteStore } from "../../agent/store/sqlite.ts";
import { bundleManifest } from "../../shared/contract/documents/bundle-manifest.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { AppError } from "../../shared/errors.ts";
import { writeDocuments, writeIndex } from "../../shared/mirror/mirror-documents.ts";
import { MirrorFolder } from "../../shared/mirror/mirror-folder.ts";
import { writeVersion } from "../../shared/mirror/mirror-version.ts";
import { noJournal } from "../../shared/ports.ts";
import { httpMirrorSource } from "../../shared/source/http-mirror.ts";
import { openLine } from "../lab/git/line.ts";
import { startStaticServer } from "../lab/mirror/server.ts";
import { keys, line as publicLine, signedRoot, signedSite } from "../support/fleet.ts";
import { type BenchResult, figureOf, machine } from "./figures.ts";
import { largeBundle, OBJECTS } from "./large-bundle.ts";

const CUTS = 100;

/**
 * The bytes of a first download over a mirror, in both directions, when the connection is cut again
 * and again. A download continues where it was cut.
 */
export async function firstSync(): Promise<BenchResult> {
  const before = machine();
  const dir = mkdtempSync(join(tmpdir(), "skerry-first-sync-"));
  const root = await writeMirror(join(dir, "mirror"));
  const web = await startStaticServer(join(dir, "mirror"));
  const line = await openLine({ port: Number(new URL(web.url).port) });
  const download = (name: string) => line.spent(() => sync(join(dir, `${name}.db`), line.port, root));
  try {
    const uncut = await download("uncut");
    line.cutEvery(Math.floor(uncut / CUTS));
    const { connections } = line.counted;
    const cut = await download("cut");
    return {
      name: `first-sync (${OBJECTS} objects, ${line.counted.connections - connections - 1} cuts)`,
      machine: before,
      runs: 1,
      figures: [
        figureOf("a first download that is cut", "B", [cut], {
          peer: { name: "uncut", value: uncut },
          goal: { of: "max", atMost: 1.05 * uncut },
        }),
      ],
    };
  } finally {
    await Promise.all([line.stop(), web.stop()]);
    rmSync(dir, { recursive: true, force: true });
  }
}

/** Returns the digest of the root. */
async function writeMirror(top: string): Promise<string> {
  const mirror = new MirrorFolder(top, noJournal);
  const root = signedRoot();
  await writeDocuments(mirror, [
    { path: "root/1.json", signed: root },
    { path: "sites/s-1.json", signed: signedSite() },
  ]);
  const { document, files } = largeBundle();
  const manifest = bundleManifest.parse(JSON.parse(Buffer.from(document.body).toString()));
  await writeVersion(mirror, { manifest, document, files: [...files].map(([path, bytes]) => ({ path, bytes })) });
  await writeIndex(mirror);
  return sha256Hex(root.body);
}

/** Pulls until everything is there, as an agent does. */
async function sync(file: string, port: number, rootDigest: string): Promise<void> {
  const store = sqliteStore({ file, journal: noJournal });
  const source = httpMirrorSource({ url: `http://127.0.0.1:${port}` });
  const identity = { site: "s-1", reportKey: publicLine(keys.report), box: "", rootDigest, unseal: () => new Map() };
  const clock = { now: Date.now(), synced: true };
  let trust: Trust = NO_TRUST;
  const onTrustChange = (next: Trust) => {
    trust = next;
  };
  try {
    while (store.versions().length === 0) {
      await pull({ source, store, identity, trust, neededDigests: new Map(), clock, onTrustChange }).catch(
        (error: unknown) => {
          if (!(error instanceof AppError) || error.code !== "unreachable") throw error;
        },
      );
      const [refusal] = store.refusals();
      if (refusal !== undefined) throw new Error(JSON.stringify(refusal));
    }
  } finally {
    await source.close();
    store.close();
  }
}
