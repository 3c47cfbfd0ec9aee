/** Breaks each step between a push and a site, and expects the true cause in the status. */

import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import type { Socket } from "node:net";
import { join } from "node:path";
import { connect as connectTls, createServer as createTlsServer } from "node:tls";
import { afterEach, expect, test } from "vitest";
import { runSkerry } from "../../cli/program.ts";
import { alertsConfig } from "../../hub/features/alerts/config.ts";
import { dependencyList } from "../../shared/contract/api/dependencies.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { formatEd25519 } from "../../shared/crypto/ssh-private-key.ts";
import { recordBranch } from "../../shared/source/source.ts";
import { selfSigned } from "../../shared/tls/certificate.ts";
import { recordingServer } from "../hub/alerts/recording-server.ts";
import { Undo } from "../lab/demo/undo.ts";
import { commitFiles, type Files } from "../lab/git/repository.ts";
import { type Replica, type TlsFleet, tlsFleet } from "../lab/solo/tls-fleet.ts";
import { JumpingClock } from "../support/clock.ts";
import { configMap, filesOfBundle, keys, signedBundle, signedFiles, signedRoot, signedSite } from "../support/fleet.ts";
import { freePort } from "../support/free-port.ts";
import { waitFor, waitUntil } from "../support/wait.ts";

const undo = new Undo();
afterEach(() => undo.all());

const CERTIFICATE = selfSigned(["localhost"], Date.now());
const OTHER_CERTIFICATE = selfSigned(["localhost"], Date.now());
const ALERT_ROUND_MS = 15_000;
const SLOWLY = { everyMs: 250 };

type HubChanges = Partial<Parameters<TlsFleet["startReplica"]>[2]>;

const rolloutOf = (version: string, more = "") => ({
  "rollouts/pos.yaml": `kind: Rollout/v1\nbundle: pos\nversion: ${version}\nsites: {}\nwaves: [{ name: all, soak: 1s }]\n${more}`,
});

/** A fleet with one site, in which 1.1.0 has been pushed. Nothing runs yet. */
async function openFleet() {
  const clock = new JumpingClock();
  const fleet = await tlsFleet(undo, { clock, lease: "20d" });
  const { dir, hubPort } = fleet;
  const root = fleet.publishRoot(1, { url: `mqtts://localhost:${hubPort}`, ca: CERTIFICATE.cert });
  fleet.rollOut(1);
  const bare = join(dir, "served/fleet.git");
  const file = (name: string, text: string): string => {
    writeFileSync(join(dir, name), text);
    return join(dir, name);
  };
  let leader: Replica | undefined;
  const skerry = async (...args: string[]): Promise<string> => {
    const lines: string[] = [];
    const print = (line: string) => void lines.push(line);
    const env = { SKERRY_HUB: `http://127.0.0.1:${leader?.http}` };
    const environment = { folder: dir, now: clock.now(), env, print, printError: print, isInteractive: false };
    await runSkerry(args, { ...environment, readLine: async () => "" });
    return lines.join("\n");
  };
  return {
    ...fleet,
    root,
    bare,
    clock,
    skerry,
    status: () => skerry("fleet", "status"),
    /** Has a line with the state of each dependency of the hub, and with the proof of that state. */
    proofs: async () => {
      const { dependencies } = dependencyList.parse(JSON.parse(await skerry("fleet", "status", "-o", "json")));
      return dependencies.map(({ name, state, message }) => `${name} ${state}: ${message}`).join("\n");
    },
    git: (...args: string[]) => execFileSync("git", ["-C", bare, ...args], { encoding: "utf8" }).trim(),
    push: (branch: string, files: Files) => commitFiles(bare, branch, files, "1.2.0"),
    otherKey: () => ({ assignKey: file("other-key", formatEd25519(keys.stranger)) }),
    otherCertificate: (port: number): HubChanges => {
      const pem = file("other.pem", OTHER_CERTIFICATE.key + OTHER_CERTIFICATE.cert);
      return { port, tls: { names: ["localhost"], https: { host: "127.0.0.1", port }, certFile: pem, keyFile: pem } };
    },
    alertsTo: (url: string) => ({
      alerts: alertsConfig.parse({ backup: "1s", webhook: { url, secretFile: file("secret", "a-secret") } }),
    }),
    startLeader: async (changes: HubChanges = {}) =>
      (leader = await fleet.startReplica(CERTIFICATE, root, { dataDir: "a", port: hubPort, ...changes })),
    startStandby: (changes: HubChanges = {}) => fleet.startReplica(CERTIFICATE, root, { dataDir: "a", ...changes }),
    startSite: () => fleet.startAgent(root, { sources: `[{ git: "${fleet.gitUrl}" }]` }),
  };
}
type Fleet = Awaited<ReturnType<typeof openFleet>>;

async function openServer(status: number, headers: Record<string, string> = {}) {
  const server = await recordingServer();
  undo.add(() => server.close());
  server.answer = { status, body: "", headers };
  return server;
}

/** Git compresses this file to almost nothing, so the test is cheap. */
const LARGE_FILE = { "firmware.bin": new Uint8Array(33 * 1024 * 1024) };

/** A fault comes `before` or `after` the hub starts. `before` may change the configuration. */
interface Case {
  fault: string;
  before?(fleet: Fleet): Promise<HubChanges> | HubChanges | void;
  after?(fleet: Fleet): unknown;
  cause: RegExp;
}

const CASES: readonly Case[] = [
  {
    fault: "the Git server refuses the hub's token",
    before: async () => ({ repository: { git: `${(await openServer(401)).url}/fleet.git` } }),
    cause: /cannot read the fleet repository.*\n.*the server answers 401/,
  },
  {
    fault: "the repository was renamed, and its address redirects",
    before: async ({ gitUrl }) => ({
      repository: { git: `${(await openServer(301, { location: gitUrl })).url}/old.git` },
    }),
    cause: /301: redirects are not followed.*use the address that it redirects to/,
  },
  {
    fault: "the rollout file was pushed to master",
    before: ({ git }) => void git("branch", "-m", "main", "master"),
    cause: /has no branch main, so no rollout starts/,
  },
  {
    fault: "main has a large file",
    after: ({ push }) => push("main", { ...rolloutOf("1.1.0"), ...LARGE_FILE }),
    cause: /cannot read the branch main: too-large.*64 MiB.*delete large files with a new commit/,
  },
  {
    fault: "the root was not published",
    before: ({ git }) => void git("branch", "-D", "trust"),
    cause: /has no root in a branch trust; publish it/,
  },
  {
    fault: "the hub pins another root",
    before: () => ({ root: { digest: "a".repeat(64) } }),
    cause: /cannot use the published root\n.*root-chain/,
  },
  {
    fault: "the hub is configured for another fleet",
    before: () => ({ fleet: "ships" }),
    cause: /the root is for fleet shops, and the hub for ships/,
  },
  {
    fault: "a stranger has signed the next root",
    after: ({ push, root }) =>
      push("trust", {
        ...signedFiles("root/1.json", root),
        ...signedFiles("root/2.json", signedRoot({ number: 2 }, { root: keys.stranger })),
      }),
    cause: /cannot use the published root\n.*sign.*the hub keeps using root 1/,
  },
  {
    fault: "a stranger has signed the site record",
    before: ({ push }) =>
      push(recordBranch(sha256Hex(Buffer.from("s-1"))), signedFiles("sites/s-1.json", signedSite({}, keys.stranger))),
    cause: /the hub refuses the site record of s-1: .*sign/,
  },
  {
    fault: "the rollout file has a wrong key",
    before: ({ push }) => push("main", rolloutOf("1.1.0", "wavse: []\n")),
    cause: /rollouts\/pos.yaml starts no run\n.*wavse/,
  },
  {
    fault: "the version was not published",
    before: ({ push }) => push("main", rolloutOf("1.2.0")),
    cause: /bundle pos has no version 1.2.0 yet/,
  },
  {
    fault: "a stranger has signed the version",
    before: ({ push }) => {
      push("bundles/pos", filesOfBundle(signedBundle({ seq: 2, version: "1.2.0" }, undefined, { pos: keys.stranger })));
      push("main", rolloutOf("1.2.0"));
    },
    cause: /pos 1.2.0 is refused: .*sign/,
  },
  {
    fault: "the hub cannot write its mirror",
    before: ({ dir }) => {
      mkdirSync(join(dir, "a/mirror"), { recursive: true });
      writeFileSync(join(dir, "a/mirror/blobs"), "");
      writeFileSync(join(dir, "a/mirror/bundles"), "");
    },
    cause: /mirror has a problem\n.*sites cannot download pos 1.1.0/,
  },
  {
    fault: "the root does not pin the hub's certificate",
    before: ({ otherCertificate, hubPort }) => otherCertificate(hubPort),
    cause: /certificate has a problem\n.*sites refuse the certificate under root 1/,
  },
  {
    fault: "the root does not name the hub's assign key",
    before: ({ otherKey }) => otherKey(),
    cause: /root 1 does not name the hub's assign key/,
  },
  {
    fault: "the site refuses an object outside the delegation",
    before: ({ push }) => {
      const object = { ...configMap("till"), metadata: { name: "till", namespace: "kube-system" } };
      push("bundles/pos", filesOfBundle(signedBundle({ seq: 2, version: "1.2.0" }, [object])));
      push("main", rolloutOf("1.2.0"));
    },
    after: ({ startSite }) => startSite(),
    cause: /pos 1.2.0 is paused.*s-1.*kube-system/s,
  },
  {
    fault: "the standby has another assign key",
    after: ({ startStandby, otherKey }) => startStandby(otherKey()),
    cause: /cannot take over, because root 1 does not name its assign key/,
  },
  {
    fault: "the standby has another certificate",
    after: async ({ startStandby, otherCertificate }) => startStandby(otherCertificate(await freePort())),
    cause: /cannot take over, because sites refuse the certificate/,
  },
  {
    fault: "the receiver refuses every alert",
    before: async ({ alertsTo }) => alertsTo((await openServer(500)).url),
    after: ({ clock, status }) =>
      waitUntil(
        async () => (clock.jump(ALERT_ROUND_MS), (await status()).includes("cannot deliver alerts")),
        "",
        SLOWLY,
      ),
    cause: /cannot deliver alerts.*\n.*webhook does not accept alerts: the server answers 500/,
  },
];

test.each(CASES)("the status names the cause: $fault", async ({ before, after, cause }) => {
  const fleet = await openFleet();
  await fleet.startLeader((await before?.(fleet)) ?? {});
  await after?.(fleet);
  const status = await waitFor(async () => {
    const text = await fleet.status();
    expect(text).toMatch(cause);
    return text;
  }, SLOWLY);
  expect(status).not.toMatch(/did not become healthy|rolled back/);
});

test("each ok says what the hub has seen, and what it has not tried is no fault", async () => {
  const fleet = await openFleet();
  const receiver = await openServer(200);
  await fleet.startLeader(fleet.alertsTo(receiver.url));
  await fleet.startStandby();
  const commit = fleet.git("rev-parse", "main").slice(0, 9);
  await waitFor(async () => {
    const status = await fleet.proofs();
    expect(status).toMatch(new RegExp(`repository ok: the hub read commit ${commit} of main at 20`));
    expect(status).toMatch(/certificate ok: .*the root pins it/);
    expect(status).toContain('key ok: root 1 names the assign key as "assign"');
    expect(status).toMatch(/standby ok: .*root 1 accepts its assign key and its certificate/);
    expect(await fleet.status()).toMatch(/The hub works.* Not tried yet: broker/);
  }, SLOWLY);
  await fleet.startSite();
  await waitFor(async () => expect(await fleet.proofs()).toContain("broker ok"), SLOWLY);
  await waitFor(async () => {
    fleet.clock.jump(ALERT_ROUND_MS);
    expect(await fleet.proofs()).toContain("receivers ok: webhook last accepted an alert at 20");
  }, SLOWLY);
  expect(receiver.requests).not.toEqual([]);
});

test("a watch says why the hub cannot read the push, and a force push back ends the fault", async () => {
  const fleet = await openFleet();
  await fleet.startLeader();
  await waitFor(async () => expect(await fleet.proofs()).toContain("repository ok"), SLOWLY);
  const good = fleet.git("rev-parse", "main");
  fleet.publish(2);
  fleet.push("main", { ...rolloutOf("1.2.0"), ...LARGE_FILE });
  const watch = (...args: string[]) => fleet.skerry("rollout", "watch", "pos", "--timeout", "1s", ...args);
  await waitFor(async () => expect(await watch("--version", "1.2.0")).toMatch(/waiting for the hub.*64 MiB/));
  expect(await watch("--commit", fleet.git("rev-parse", "main"))).toMatch(/has not read commit.*64 MiB/);
  fleet.git("update-ref", "refs/heads/main", good);
  await waitFor(async () => expect(await fleet.proofs()).toContain("repository ok"), SLOWLY);
});

test("the certificate is no fault if a load balancer has the one that the root pins", async () => {
  const fleet = await openFleet();
  const port = await freePort();
  const sockets: Socket[] = [];
  const balancer = createTlsServer(CERTIFICATE, (client) => {
    const hub = connectTls({ host: "127.0.0.1", port, ca: OTHER_CERTIFICATE.cert, servername: "localhost" });
    for (const socket of [client, hub]) sockets.push(socket.on("error", () => {}));
    client.pipe(hub).pipe(client);
  }).listen(fleet.hubPort, "127.0.0.1");
  await once(balancer, "listening");
  undo.add(() => {
    balancer.close();
    for (const socket of sockets) socket.destroy();
  });
  await fleet.startLeader(fleet.otherCertificate(port));
  await waitFor(async () => expect(await fleet.proofs()).toMatch(/certificate ok: .*of a proxy/), SLOWLY);
});

test("a site that refuses the hub's messages raises an alert, and the version is not blamed", async () => {
  const fleet = await openFleet();
  const receiver = await openServer(200);
  const first = await fleet.startLeader();
  await fleet.startSite();
  await waitFor(async () => expect(await fleet.status()).toMatch(/^pos +1\.1\.0 +done$/m), SLOWLY);
  await first.stop();
  await fleet.startLeader({ ...fleet.otherKey(), ...fleet.alertsTo(receiver.url) });
  fleet.publish(2);
  fleet.push("main", rolloutOf("1.2.0", "site: { deadline: 2s }\n"));
  await waitFor(async () => expect(await fleet.status()).toContain("pos 1.2.0 is paused"), SLOWLY);
  const status = await fleet.status();
  expect(await fleet.greeting()).toBe("v1");
  expect(status).toMatch(/does not name the hub's assign key.*At s-1, the update did not start in time/s);
  expect(status).not.toMatch(/become healthy|rolled back|Release a fix|site logs/);
  const kinds = () => receiver.requests.map(({ body }) => (JSON.parse(body) as { kind: string }).kind);
  await waitFor(() => {
    fleet.clock.jump(ALERT_ROUND_MS);
    expect(kinds()).toEqual(expect.arrayContaining(["refused", "key"]));
  }, SLOWLY);
});
