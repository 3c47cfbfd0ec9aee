import { once } from "node:events";
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { dirname, join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { ContentCopy, type ContentCopyDeps } from "../../../agent/features/failover/content-copy.ts";
import { copyServer, type Peer } from "../../../agent/features/failover/copy-transfer.ts";
import { CopyKeeper } from "../../../agent/features/failover/keep-copy.ts";
import { stateSecret } from "../../../agent/features/failover/state-secret.ts";
import { connect } from "../../../agent/kube/connect.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { systemClock } from "../../../shared/process/system-clock.ts";
import { startLabCluster } from "../../lab/kube/cluster.ts";
import { quiet } from "../../support/quiet-log.ts";
import { temporaryFile } from "../../support/temporary-file.ts";
import { waitFor } from "../../support/wait.ts";

const [MANIFEST, LAYER] = ["kind: Deployment", "a layer"];
const HASHES = [MANIFEST, LAYER].map((text) => sha256Hex(text));
const contentOf = ({ folder }: ContentCopy): string[] =>
  readdirSync(folder)
    .map((name) => readFileSync(join(folder, name), "utf8"))
    .toSorted();

async function node(deps: Partial<ContentCopyDeps> = {}) {
  const dataDir = dirname(temporaryFile("x"));
  const defaults = { log: quiet, peers: async () => [], storedFile: () => null, hasFreeSpace: () => true };
  const copy = new ContentCopy({ dataDir, ...defaults, ...deps });
  const server = copyServer(copy.folder, () => null).listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => void server.close());
  const peer: Peer = { host: "127.0.0.1", port: (server.address() as AddressInfo).port };
  return { dataDir, copy, server, peer };
}

async function nodeOfAgent() {
  const own = await node({ storedFile: (hash) => (hash === HASHES[0] ? Buffer.from(MANIFEST) : null) });
  mkdirSync(join(own.dataDir, "images/blobs"), { recursive: true });
  writeFileSync(join(own.dataDir, "images/blobs", sha256Hex(LAYER)), LAYER);
  expect(await own.copy.sync(HASHES)).toBeNull();
  return own;
}

it("takes no more room for images on the node of the agent", async () => {
  const { copy } = await nodeOfAgent();
  expect(statSync(join(copy.folder, sha256Hex(LAYER))).nlink).toBe(2);
});

it("passes over a dead node and a damaged file, and deletes what is no longer needed", async () => {
  const [dead, damaged, good] = [await node(), await nodeOfAgent(), await nodeOfAgent()];
  dead.server.close();
  for (const hash of HASHES) writeFileSync(join(damaged.copy.folder, hash), "other bytes");
  const peers = [dead.peer, damaged.peer];
  const { copy } = await node({ peers: async () => peers });
  expect(await copy.sync(HASHES)).toBe("no other node gives 2 of 2 files");
  expect(contentOf(copy)).toEqual([]);
  peers.push(good.peer);
  expect(await copy.sync(HASHES)).toBeNull();
  expect(contentOf(copy)).toEqual([LAYER, MANIFEST]);
  await copy.sync([sha256Hex(LAYER)]);
  expect(contentOf(copy)).toEqual([LAYER]);
});

it("replaces its own damaged file, and says when the disk is too full", async () => {
  const { peer } = await nodeOfAgent();
  let hasFreeSpace = true;
  const { copy } = await node({ peers: async () => [peer], hasFreeSpace: () => hasFreeSpace });
  await copy.sync(HASHES);
  writeFileSync(join(copy.folder, sha256Hex(LAYER)), "a changed bit");
  await copy.verify();
  hasFreeSpace = false;
  await expect(copy.sync(HASHES)).rejects.toThrow("too full");
  hasFreeSpace = true;
  await copy.sync(HASHES);
  expect(contentOf(copy)).toEqual([LAYER, MANIFEST]);
});

it("serves nothing but files by their hash", async () => {
  const { peer, dataDir } = await nodeOfAgent();
  writeFileSync(join(dataDir, "report.key"), "secret");
  for (const path of ["", "..%2freport.key", "draft", "0".repeat(64)])
    expect((await fetch(`http://${peer.host}:${peer.port}/${path}`)).status).toBe(404);
});

it("follows the state in the cluster", async () => {
  const lab = await startLabCluster();
  const tokenFile = temporaryFile("token");
  writeFileSync(tokenFile, lab.token);
  const kube = await connect({ server: lab.server, tokenFile });
  const options = { manager: "test", force: true, dryRun: false };
  await kube.apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: "skerry-system" } }, options);
  const { peer } = await nodeOfAgent();
  const { copy } = await node({ peers: async () => [peer] });
  const keeper = new CopyKeeper({ kube, clock: systemClock, log: quiet, copy });
  const running = keeper.run();
  onTestFinished(async () => {
    keeper.stop();
    await running;
    kube.close();
    await lab.stop();
  });
  const name = (content: string[]) =>
    kube.apply(stateSecret({ tables: {}, files: {}, images: [], content }, "box/a", null).secret, options);
  expect(keeper.problem).not.toBeNull();
  await name([...HASHES, "0".repeat(64)]);
  await waitFor(() => expect(keeper.problem).toBe("no other node gives 1 of 3 files"));
  await name([sha256Hex(MANIFEST)]);
  await waitFor(() => expect(keeper.problem).toBeNull());
  expect(contentOf(copy)).toEqual([MANIFEST]);
});
