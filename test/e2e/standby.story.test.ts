import { existsSync, readFileSync, rmSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { connect as connectTls } from "node:tls";
import { afterEach, expect, test } from "vitest";
import type { FleetView } from "../../shared/contract/api/fleet.ts";
import { imagePath } from "../../shared/images/image-layout.ts";
import { systemClock } from "../../shared/process/system-clock.ts";
import { selfSigned } from "../../shared/tls/certificate.ts";
import { hasPostgres, NEEDS_POSTGRES, PostgresServer } from "../contract/store/postgres-server.ts";
import { Undo } from "../lab/demo/undo.ts";
import { commitFiles } from "../lab/git/repository.ts";
import { type Replica, tlsFleet } from "../lab/solo/tls-fleet.ts";
import { JumpingClock } from "../support/clock.ts";
import { configMap, filesOfBundle, signedBundle } from "../support/fleet.ts";
import { hasHaproxy, startHaproxy } from "../support/haproxy.ts";
import { imageOf, noise, writeBlobs, writeMirrorFile } from "../support/oci-image.ts";
import { skipUnless } from "../support/skip-unless.ts";
import { waitFor, waitUntil } from "../support/wait.ts";

const undo = new Undo();
afterEach(() => undo.all());

const certificate = selfSigned(["localhost"], Date.now());
const IMAGE = imageOf([noise("till", 300_000)]);
const LAYER = imagePath.blob(IMAGE.layers[0]!.digest);

/** The lease outlasts each test, so a standby leads only if the leader has handed over. */
async function openFleet(clock = systemClock) {
  const fleet = await tlsFleet(undo, { clock, lease: "20d" });
  const root = fleet.publishRoot(1, { url: `mqtts://localhost:${fleet.hubPort}`, ca: certificate.cert });
  const start = (config: Parameters<typeof fleet.startReplica>[2]) => fleet.startReplica(certificate, root, config);
  const startLeader = async (config: Parameters<typeof start>[0]) => {
    const hub = await start(config);
    await leads(hub);
    return hub;
  };
  return { ...fleet, root, start, startLeader };
}

async function openStore(): Promise<{ postgres: string }> {
  const server = await PostgresServer.start();
  undo.add(() => server.remove());
  return { postgres: await server.database("shops") };
}

const get = (port: number, path: string) => fetch(`http://127.0.0.1:${port}${path}`);
const leads = (hub: Replica) => waitUntil(async () => (await get(hub.monitoring, "/readyz")).ok);
const serves = (hub: Replica, path: string) => waitUntil(async () => (await get(hub.http, `/mirror/${path}`)).ok);

async function download(hub: Replica, path: string): Promise<string> {
  const response = await get(hub.http, `/mirror/${path}`);
  expect(response.status, path).toBe(200);
  return Buffer.from(await response.arrayBuffer()).toString("base64");
}

async function statusOf(socket: Socket, request: string): Promise<number> {
  socket.write(`${request}\r\nconnection: close\r\n\r\n`);
  return Number((await text(socket)).split(" ")[1]);
}

test("probes need no Host header, and the API still does", async () => {
  const hub = await (await openFleet()).startLeader({ dataDir: "a" });
  const plain = () => connect(hub.http, "127.0.0.1");
  const secure = () => connectTls({ host: "127.0.0.1", port: hub.https, rejectUnauthorized: false });
  for (const protocol of ["HTTP/1.0", "HTTP/1.1"]) {
    for (const open of [plain, secure, () => connect(hub.monitoring, "127.0.0.1")])
      for (const path of ["/readyz", "/livez"]) expect(await statusOf(open(), `GET ${path} ${protocol}`)).toBe(200);
    for (const open of [plain, secure]) expect(await statusOf(open(), `GET /api/v1/fleet ${protocol}`)).toBe(400);
  }
});

test("a standby opens only its monitoring port, and leads as soon as the leader is stopped", async () => {
  const fleet = await openFleet();
  const [leader, standby] = [await fleet.startLeader({ dataDir: "a" }), await fleet.start({ dataDir: "a" })];
  const answers = ({ monitoring }: Replica) =>
    Promise.all(["/livez", "/readyz", "/api/v1/fleet"].map(async (path) => (await get(monitoring, path)).status));
  const metrics = async () => (await get(standby.monitoring, "/metrics")).text();
  expect(await answers(leader)).toEqual([200, 200, 404]);
  expect(await answers(standby)).toEqual([200, 503, 404]);
  expect(await metrics()).toContain("\nskerry_hub_leader 0\n");
  expect(await metrics()).not.toContain("sites");
  for (const port of [standby.http, standby.https])
    await expect(get(port, "/livez")).rejects.toMatchObject({ cause: { code: "ECONNREFUSED" } });

  await leader.stop();
  await leads(standby);
  expect(await metrics()).toMatch(/^skerry_hub_leader 1$.*^skerry_hub_connected_sites 0$/ms);
});

test(
  "behind the haproxy of the manual, the new leader has the site, and every version and image",
  skipUnless(hasPostgres && hasHaproxy, "set SKERRY_POSTGRES=1 and SKERRY_HAPROXY=1 where both are installed"),
  async () => {
    const store = await openStore();
    const fleet = await openFleet();
    fleet.publish(1);
    const leader = await fleet.startLeader({ dataDir: "a", store });
    await serves(leader, "bundles/pos.zst");
    // The branch starts anew, so only the leader's mirror has 1.1.0.
    const second = signedBundle({ seq: 2, version: "1.2.0" }, [configMap("till", { greeting: "v2" })]);
    commitFiles(join(fleet.dir, "served/fleet.git"), "bundles/pos", filesOfBundle(second), "1.2.0", true);
    fleet.rollOut(3);
    const standby = await fleet.start({ dataDir: "b", store });
    undo.add((await startHaproxy(fleet.hubPort, [standby, leader])).stop);
    await fleet.startAgent(fleet.root, { sources: `[{ mirror: hub }, { git: "${fleet.gitUrl}" }]` });
    await waitUntil(async () => (await fleet.greeting()) === "v3");

    const delta = imagePath.delta(IMAGE.layers[0]!.digest, IMAGE.digest);
    writeBlobs(join(fleet.dir, "a/mirror"), IMAGE);
    writeMirrorFile(join(fleet.dir, "a/mirror"), delta, noise("delta", 1_000));
    const versions = [1, 2, 3].flatMap((seq) => ["bundle", "all"].map((file) => `bundles/pos/1.${seq}.0/${file}.zst`));
    const images = [...IMAGE.blobs.keys()].map(imagePath.blob);
    const paths = ["root/1.zst", "sites/s-1.zst", "bundles/pos.zst", ...versions, ...images, delta];
    await waitFor(() => expect(paths.filter((path) => !existsSync(join(fleet.dir, "b/mirror", path)))).toEqual([]));
    const isReady = { name: "standby", state: "ok", message: expect.stringContaining("is ready to take over") };
    await waitFor(async () =>
      expect(await (await get(leader.http, "/api/v1/fleet")).json()).toMatchObject({
        dependencies: expect.arrayContaining([isReady]),
      }),
    );
    const before = await Promise.all(paths.map((path) => download(leader, path)));

    await leader.stop();
    await leads(standby);
    expect(await Promise.all(paths.map((path) => download(standby, path)))).toEqual(before);
    fleet.rollOut(4);
    await waitUntil(async () => (await fleet.greeting()) === "v4");
  },
);

test("the leader names the versions and images that its standby cannot get", NEEDS_POSTGRES, async () => {
  const store = await openStore();
  const fleet = await openFleet();
  const repository = join(fleet.dir, "served/fleet.git");
  const images = [{ ref: "registry.example.com/till:1.0", digest: IMAGE.digest }];
  commitFiles(repository, "bundles/pos", filesOfBundle(signedBundle({ images })), "1.0.0");
  writeBlobs(join(fleet.dir, "a/mirror"), IMAGE);
  // Nothing listens at the address in the root.
  const leader = await fleet.startLeader({ dataDir: "a", store });
  await serves(leader, "bundles/pos.zst");
  commitFiles(repository, "bundles/pos", filesOfBundle(signedBundle({ seq: 2, version: "1.2.0" })), "1.2.0", true);
  const standby = await fleet.start({ dataDir: "b", store });
  const shown = async () => {
    const { dependencies = [] } = (await (await get(leader.http, "/api/v1/fleet")).json()) as FleetView;
    return dependencies.find(({ name }) => name === "standby");
  };
  const message = expect.stringMatching(/lacks pos 1.0.0, image registry.example.com\/till:1.0 .*set `leaderUrl`/s);
  await waitFor(async () => expect(await shown()).toMatchObject({ state: "warning", message }));

  await standby.stop();
  await waitFor(async () => expect(await shown()).toMatchObject({ state: "unused" }));
});

test("a standby copies from `leaderUrl`, and deletes only what its leader has deleted", NEEDS_POSTGRES, async () => {
  const store = await openStore();
  const clock = new JumpingClock();
  const fleet = await openFleet(clock);
  const [a, b] = [join(fleet.dir, "a/mirror"), join(fleet.dir, "b/mirror")];
  const onlyCopy = imageOf([noise("scale", 100)]);
  const layer = IMAGE.blobs.get(IMAGE.layers[0]!.digest)!;
  writeBlobs(a, IMAGE);
  writeBlobs(b, onlyCopy);
  // An earlier process was killed in the middle of this file.
  writeMirrorFile(b, LAYER.replace("blobs/sha256", "uploads"), layer.subarray(0, 1_000));
  const leader = await fleet.startLeader({ dataDir: "a", store });
  await serves(leader, "index.zst");
  await fleet.start({ dataDir: "b", store, leaderUrl: `https://127.0.0.1:${leader.https}` });
  expect(readFileSync(join(b, LAYER)).equals(layer)).toBe(true);

  rmSync(join(a, LAYER));
  const next = imageOf([noise("next", 100)]);
  writeBlobs(a, next);
  await waitUntil(() => existsSync(join(b, imagePath.blob(next.digest))));
  expect(existsSync(join(b, LAYER))).toBe(true);
  clock.jump(86_400_000);
  await waitUntil(() => !existsSync(join(b, LAYER)));
  expect(existsSync(join(b, imagePath.blob(onlyCopy.digest)))).toBe(true);
});
