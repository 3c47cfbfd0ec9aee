import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { toSecret } from "../../../agent/identity/backup-secret.ts";
import { EMPTY_BACKUP } from "../../../agent/identity/site-backup.ts";
import { Joining, type JoiningDeps } from "../../../agent/join/joining.ts";
import type { Machine } from "../../../agent/join/machine.ts";
import { isJoining, readAcceptedConfig, readSiteConfig } from "../../../agent/join/read-config.ts";
import { SiteConnector } from "../../../agent/network/site-connector.ts";
import { openStore } from "../../../agent/store/open-store.ts";
import { toRelay } from "../../../shared/contract/messages/relayed-documents.ts";
import { formatAgeIdentity } from "../../../shared/crypto/age-key.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { formatEd25519 } from "../../../shared/crypto/ssh-private-key.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { noJournal } from "../../../shared/ports.ts";
import { systemClock } from "../../../shared/process/system-clock.ts";
import { directorySource } from "../../../shared/source/directory.ts";
import { createAuthority } from "../../lab/git/certificates.ts";
import { keys, line, signedRoot } from "../../support/fleet.ts";
import { quiet } from "../../support/quiet-log.ts";
import { box } from "../../support/secrets.ts";
import { temporaryFile } from "../../support/temporary-file.ts";
import { waitUntil } from "../../support/wait.ts";
import { accepted, type JoinHub, ROOT_DIGEST, SECRET, startJoinHub } from "./hub.ts";

const TILL: Machine = { id: "machine 1", hostname: "till-box", serial: "C02X1" };

/** A machine with a join file, as the installer leaves it. */
function machineAt(hub: Pick<JoinHub, "url" | "ca">, changes: Record<string, unknown> = {}): string {
  const file = temporaryFile("agent.yaml");
  const joinFile = {
    kind: "Join/v1",
    fleet: "shops",
    batch: "stores-7",
    root: { digest: ROOT_DIGEST },
    hub: { url: hub.url, ca: hub.ca },
    secret: SECRET,
    until: "2027-01-01T00:00:00Z",
    bundles: ["pos"],
    agent: { sources: [{ git: "https://git.example.com/fleet.git" }], poll: "7m" },
    ...changes,
  };
  writeFileSync(join(dirname(file), "join.yaml"), JSON.stringify(joinFile));
  writeFileSync(file, "join: join.yaml\ndataDir: data\nreconnect: { within: 0s, atMost: 1s }\n");
  return file;
}

function joiningAt(file: string, deps: Partial<JoiningDeps> = {}): Joining {
  const config = readSiteConfig(file);
  if (!isJoining(config)) throw new Error("it is a site");
  mkdirSync(config.dataDir, { recursive: true });
  const joining = new Joining(config, {
    clock: systemClock,
    random: () => 0.02,
    journal: noJournal,
    log: quiet,
    kube: { get: async () => null },
    connector: new SiteConnector({}),
    machine: () => TILL,
    openSource: directorySource,
    openStore: () => openStore(join(config.dataDir, "agent.db"), noJournal, quiet, systemClock),
    ...deps,
  });
  onTestFinished(() => joining.stop());
  return joining;
}

test("a machine asks until it is accepted, and is that site after the next start", async () => {
  const hub = await startJoinHub();
  const file = machineAt(hub);
  const joining = joiningAt(file);
  const end = joining.run();
  expect(joining.hasTried).toBe(false);
  await waitUntil(() => joining.hasTried);
  expect(hub.asked).not.toEqual([]);
  await waitUntil(() => hub.asked.length > 2);
  expect(joining.status()).toEqual({
    hub: hub.url,
    hostname: "till-box",
    serial: "C02X1",
    message: "the hub knows this machine; an operator must accept it",
    fix: null,
    words: null,
  });
  expect(() => readAcceptedConfig(file)).toThrow("this machine is no site yet");
  hub.reply = accepted;
  const config = await end;
  expect(config).toMatchObject({ fleet: "shops", site: "s-7", root: { digest: ROOT_DIGEST }, poll: "7m" });
  expect(readSiteConfig(file)).toEqual(config);
  const [first, ...others] = hub.asked;
  expect(first).toMatchObject({ fleet: "shops", batch: "stores-7", root: ROOT_DIGEST, serial: "C02X1" });
  for (const statement of others) expect(statement).toEqual(first);
  const store = openStore(join(config?.dataDir ?? "", "agent.db"), noJournal, quiet, systemClock);
  expect([store.roots().length, store.latestRecord()?.number]).toEqual([1, 1]);
  store.close();
});

test("it says what is in the way, and goes on when that is gone", async () => {
  const hub = await startJoinHub();
  const joining = joiningAt(machineAt(hub));
  const end = joining.run();
  const says = (message: string, fix: string) =>
    waitUntil(() => {
      const status = joining.status();
      return status.message.includes(message) && status.fix?.includes(fix) === true;
    });
  const problem = { detail: "the join file is used up: 5 of 5 machines", fix: "ask for a new one" };
  hub.reply = () => ({ status: 403, body: JSON.stringify(problem) });
  await says("the join file is used up: 5 of 5 machines", "ask for a new one");
  hub.reply = () => ({ status: 302, headers: { location: "https://login.example.com/wifi?x=1" }, body: "" });
  await says("it sends status 302 and leads to login.example.com", "log in there");
  hub.reply = () => ({ status: 200, body: "<html>Welcome to the guest network</html>" });
  await says("something other than a hub answers", "log in there");
  hub.reply = () => ({ status: 502, body: "Bad Gateway" });
  await says("the server in front of the hub answers 502", "start the hub");
  hub.reply = (statement) => accepted(statement, { reportKeys: [line(keys.stranger)] });
  await says("does not have the report key of this site", "");
  hub.reply = (statement) => accepted(statement, { fleet: "ships" });
  await says("the site record is of fleet ships", "");
  hub.reply = accepted;
  expect((await end)?.site).toBe("s-7");
});

test("an opened TLS connection is named by its issuer, and gets no secret", async () => {
  const hub = await startJoinHub();
  const joining = joiningAt(machineAt({ url: hub.url, ca: createAuthority("Other CA").ca }));
  const end = joining.run();
  await waitUntil(() => joining.status().message.includes("issued by CN=Shops CA"));
  expect(joining.status().fix).toContain("this network inspects TLS");
  joining.stop();
  expect([await end, hub.asked]).toEqual([null, []]);
});

test("a file for one site makes no other one", async () => {
  const hub = await startJoinHub(accepted);
  const joining = joiningAt(machineAt(hub, { site: "s-8" }));
  void joining.run();
  await waitUntil(() => joining.status().message === "the record is for site s-7, not s-8");
  expect(hub.asked[0]?.site).toBe("s-8");
});

test("a site that gets the join file of another site stays what it is, and says so", async () => {
  const hub = await startJoinHub(accepted);
  const file = machineAt(hub, { site: "s-7" });
  expect(await joiningAt(file).run()).not.toHaveProperty("joinFileWarning");
  const joinFile = join(dirname(file), "join.yaml");
  writeFileSync(joinFile, readFileSync(joinFile, "utf8").replace('"s-7"', '"s-8"'));
  const joinFileWarning = expect.stringContaining("this machine is the site s-7, and cannot also join as s-8");
  expect(readSiteConfig(file)).toMatchObject({ site: "s-7", joinFileWarning });
});

test("a copied disk makes new keys on another machine, and keeps them on its own", async () => {
  const hub = await startJoinHub();
  const file = machineAt(hub);
  const askedAs = async (machine: Machine) => {
    const joining = joiningAt(file, { machine: () => machine });
    const before = hub.asked.length;
    const end = joining.run();
    await waitUntil(() => hub.asked.length > before);
    joining.stop();
    await end;
    const { reportKey, box: boxKey } = hub.asked.at(-1) ?? {};
    return [reportKey, boxKey];
  };
  const [report, boxKey] = await askedAs(TILL);
  expect(await askedAs(TILL)).toEqual([report, boxKey]);
  const [otherReport, otherBox] = await askedAs({ ...TILL, id: "machine 2" });
  expect(otherReport).not.toBe(report);
  expect(otherBox).not.toBe(boxKey);
});

test("a kill while it stores the answer changes nothing", async () => {
  const hub = await startJoinHub(accepted);
  const file = machineAt(hub);
  const config = await joiningAt(file).run();
  const marker = join(config?.dataDir ?? "", "site.json");
  // Everything but the last file was written.
  rmSync(marker);
  expect(await joiningAt(file).run()).toEqual(config);
  expect(existsSync(marker)).toBe(true);
  expect(hub.asked[1]?.reportKey).toBe(hub.asked[0]?.reportKey);
});

test("a site that lost its disk is that site again, without a hub where it has another source", async () => {
  const hub = await startJoinHub();
  const backup = { reportKey: formatEd25519(keys.report, ""), boxKey: formatAgeIdentity(box), versionMarks: new Map() };
  const secret: KubeObject = toSecret(backup, { fleet: "shops", site: "s-7" }, null);
  let isUp = false;
  const kube = {
    get: async () => {
      if (!isUp) throw new Error("connection refused");
      return secret;
    },
  };
  const joining = joiningAt(machineAt(hub), { kube });
  const end = joining.run();
  await waitUntil(() => joining.status().message.includes("connection refused"));
  isUp = true;
  joining.askNow();
  expect((await end)?.site).toBe("s-7");
  expect(hub.asked).toEqual([]);
});

test("a site with an empty site.json is that site again, with its first root, and without its hub", async () => {
  const hub = await startJoinHub();
  const [first, second] = [signedRoot(), signedRoot({ number: 2 })];
  const file = machineAt(hub, { root: { digest: sha256Hex(second.body) }, agent: { sources: [{ mirror: "hub" }] } });
  mkdirSync(join(dirname(file), "data"));
  writeFileSync(join(dirname(file), "data/site.json"), "");
  const backup = { ...EMPTY_BACKUP, roots: [first, second].map(toRelay) };
  const secret = toSecret(backup, { fleet: "shops", site: "s-7" }, null);
  await joiningAt(file, { kube: { get: async () => secret } }).run();
  expect(readSiteConfig(file)).toMatchObject({ site: "s-7", root: { digest: sha256Hex(first.body) } });
  expect(hub.asked).toEqual([]);
});
