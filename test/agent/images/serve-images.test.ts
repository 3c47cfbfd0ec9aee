import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { downloadImage } from "../../../agent/features/images/download-image.ts";
import { ImageStore } from "../../../agent/features/images/image-store.ts";
import { imageServer } from "../../../agent/features/images/serve-images.ts";
import type { Log } from "../../../shared/ports.ts";
import { directorySource } from "../../../shared/source/directory.ts";
import type { OpenFile } from "../../../shared/source/source.ts";
import { digestOf, imageOf, noise, writeBlobs } from "../../support/oci-image.ts";

const IMAGE = imageOf([noise("app", 200_000)]);
const LAYER = IMAGE.layers[0]?.digest ?? "";

/** `test/node` has a real containerd for it. */
async function serve() {
  const folder = mkdtempSync(join(tmpdir(), "skerry-images-"));
  const store = new ImageStore(join(folder, "site"));
  writeBlobs(folder, IMAGE);
  const open = directorySource(folder).imageFile as OpenFile;
  const deps = { store, open, freeSpace: () => 1e9, onProgress: () => {}, onBadDelta: () => {} };
  await downloadImage({ digest: IMAGE.digest, platform: "linux/amd64", repository: "till" }, deps);
  const log = { debug: () => {}, warn: () => {} } as unknown as Log;
  const server = imageServer({ store, log, clock: { monotonic: () => 0 }, onRequest: () => {} });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => {
    server.close().closeAllConnections();
    rmSync(folder, { recursive: true });
  });
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/v2/`;
  return {
    store,
    ask: (path: string, method = "GET", client = "curl/8") =>
      fetch(`${url}${path}`, { method, headers: { "user-agent": client } }),
  };
}

it.each(["manifests", "blobs"])("serves an index with its type in %s, and a layer, under any name", async (kind) => {
  const { ask } = await serve();
  const index = await ask(`shop/till/${kind}/${IMAGE.digest}?ns=example.com`, "HEAD");
  expect(Object.fromEntries(index.headers)).toMatchObject({
    "content-type": "application/vnd.oci.image.index.v1+json",
    "docker-content-digest": IMAGE.digest,
  });
  expect(digestOf(await (await ask(`other/blobs/${LAYER}`)).bytes())).toBe(LAYER);
});

it("has no tags and no lists, and takes nothing", async () => {
  const { ask } = await serve();
  const paths = [
    "till/manifests/latest",
    "till/tags/list",
    "_catalog",
    `till/manifests/${LAYER}`,
    "till/blobs/sha256:..%2f",
  ];
  for (const path of paths) expect([path, (await ask(path)).status]).toEqual([path, 404]);
  for (const method of ["PUT", "POST", "DELETE"]) expect((await ask(`till/blobs/${LAYER}`, method)).status).toBe(405);
});

it("serves no damaged file, and deletes it", async () => {
  const { ask, store } = await serve();
  writeFileSync(store.blobFile(LAYER), "x", { flag: "r+" });
  expect((await ask(`till/blobs/${LAYER}`)).status).toBe(404);
  expect(store.has(LAYER)).toBe(false);
});

it.each([
  ["containerd/1.6.20~ds1", "HEAD", 404],
  ["containerd/v1.7.23-k3s2", "HEAD", 404],
  ["containerd/v2.1.4-k3s1", "HEAD", "no answer"],
  ["containerd/1.6.20~ds1", "GET", 410],
  ["containerd/v2.1.4-k3s1", "GET", 410],
])("never makes %s report `not found` for the registry after a %s", async (client, method, expected) => {
  const { ask } = await serve();
  const lacking = digestOf(Buffer.from("other"));
  for (const path of [`manifests/${lacking}`, `blobs/${lacking}`, "manifests/latest"]) {
    const answer = await ask(`till/${path}`, method, client).catch(() => ({ status: "no answer" }));
    expect([path, answer.status]).toEqual([path, expected]);
  }
  expect((await ask(`till/blobs/${LAYER}`, "HEAD", client)).status).toBe(200);
});
