import { writeFileSync } from "node:fs";
import { beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { SECRET } from "../../../agent/identity/backup-secret.ts";
import { BACKUP_SELECTION, kubeBackup } from "../../../agent/identity/kube-backup.ts";
import type { BackupStorage, SiteBackup } from "../../../agent/identity/site-backup.ts";
import { connect } from "../../../agent/kube/connect.ts";
import type { Kube } from "../../../agent/kube/kube.ts";
import { LiveState } from "../../../agent/observe/live-state.ts";
import { formatAgeIdentity } from "../../../shared/crypto/age-key.ts";
import { formatEd25519 } from "../../../shared/crypto/ssh-private-key.ts";
import type { JsonObject } from "../../../shared/kubernetes/kube-object.ts";
import { systemClock } from "../../../shared/process/system-clock.ts";
import { startLabCluster } from "../../lab/kube/cluster.ts";
import { keys } from "../../support/fleet.ts";
import { quiet } from "../../support/quiet-log.ts";
import { box, fingerprint } from "../../support/secrets.ts";
import { temporaryFile } from "../../support/temporary-file.ts";
import { waitUntil } from "../../support/wait.ts";

const OWNER = { fleet: "shops", site: "s-1" };
const KEY = formatEd25519(keys.report, "s-1");
const BOX = formatAgeIdentity(box);
const backup = (seq: number): SiteBackup => ({
  reportKey: KEY,
  boxKey: BOX,
  versionMarks: new Map([["pos", { pair: [1, seq], floor: [1, 1] }]]),
});

let kube: Kube;
let storage: BackupStorage;
beforeEach(async () => {
  const lab = await startLabCluster();
  const tokenFile = temporaryFile("token");
  writeFileSync(tokenFile, lab.token);
  const connected = await connect({ server: lab.server, tokenFile });
  const live = new LiveState({
    kube: connected,
    clock: systemClock,
    random: () => 0.1,
    log: quiet,
    onChange: () => {},
    fingerprint,
    selection: BACKUP_SELECTION,
  });
  kube = connected;
  storage = kubeBackup(OWNER, { kube, live });
  onTestFinished(async () => {
    live.close();
    connected.close();
    await lab.stop();
  });
});

const edit = (changes: JsonObject) =>
  kube.apply(
    {
      apiVersion: "v1",
      kind: "Secret",
      metadata: { name: SECRET.name, namespace: SECRET.namespace },
      ...changes,
    },
    { manager: "somebody", force: true, dryRun: false },
  );

describe("the backup Secret", () => {
  it("is created with its namespace, and can be read again", async () => {
    expect(await storage.read()).toEqual({ found: "nothing" });
    const version = await storage.write(backup(1), null);
    expect(await storage.read()).toEqual({ found: "kept", kept: backup(1), version });
    expect((await kube.get(SECRET))?.["type"]).toBe("Opaque");
  });

  it("is not overwritten after a conflict", async () => {
    const first = await storage.write(backup(1), null);
    const second = await storage.write(backup(2), first);
    expect(await storage.write(backup(3), first)).toBeNull();
    expect(await storage.read()).toEqual({ found: "kept", kept: backup(2), version: second });
  });

  it("is valid without a box key", async () => {
    const version = await storage.write({ ...backup(1), boxKey: null }, null);
    expect(await storage.read()).toEqual({ found: "kept", kept: { ...backup(1), boxKey: null }, version });
  });

  it("keeps the version marks of all bundles", async () => {
    const first = await storage.write(
      { ...backup(1), versionMarks: new Map([...backup(1).versionMarks, ...marksOf("base", 4)]) },
      null,
    );
    await storage.write(
      { ...backup(2), versionMarks: new Map([...backup(2).versionMarks, ...marksOf("base", 4)]) },
      first,
    );
    const reading = await storage.read();
    expect(reading.found === "kept" && [...reading.kept.versionMarks.keys()]).toEqual(["base", "pos"]);
  });

  it("is watched for changes and deletion", async () => {
    const version = await storage.write(backup(1), null);
    await waitUntil(() => storage.watchedVersion() === version, "seen");
    await edit({ data: { more: "eA==" } });
    await waitUntil(() => storage.watchedVersion() !== version, "changed");
    const uid = String((await kube.get(SECRET))?.metadata["uid"]);
    await kube.remove(SECRET, { uid, propagation: "Background" });
    await waitUntil(() => storage.watchedVersion() === "gone", "gone");
  });
});

describe("a Secret that another client wrote", () => {
  const b64 = (text: string) => Buffer.from(text).toString("base64");

  it.each<[string, JsonObject, string]>([
    ["invalid version marks", { data: { "marks.json": b64("{}") } }, "marks.json: "],
    ["an invalid report key", { data: { "report.key": b64("hello") } }, "report.key: "],
    ["an invalid box key", { data: { "box.key": b64("hello") } }, "box.key: "],
    ["binary data", { data: { "marks.json": "/w==" } }, "marks.json: "],
  ])("with %s is damaged, and its valid parts are used", async (_title, changes, words) => {
    const version = await storage.write(backup(1), null);
    await edit(changes);
    const reading = await storage.read();
    if (reading.found !== "damaged") throw new Error(`found ${reading.found}`);
    expect(reading.message).toContain(`Secret skerry-system/skerry-site is damaged: ${words}`);
    const missing = words.startsWith("marks")
      ? { versionMarks: new Map() }
      : words.startsWith("box")
        ? { boxKey: null }
        : { reportKey: null };
    const readable = { ...backup(1), ...missing };
    expect([reading.kept, reading.version === version]).toEqual([readable, false]);
    await storage.write(backup(2), reading.version);
    expect((await storage.read()).found).toBe("kept");
  });

  it("without any data is damaged", async () => {
    await kube.apply(
      { apiVersion: "v1", kind: "Namespace", metadata: { name: SECRET.namespace } },
      { manager: "somebody", force: true, dryRun: false },
    );
    await edit({ type: "Opaque" });
    expect(await storage.read()).toMatchObject({
      found: "damaged",
      kept: { reportKey: null, versionMarks: new Map() },
    });
  });

  it("of another site is not used", async () => {
    const theirs = { fleet: "shops", site: "s-2" };
    const other = kubeBackup(theirs, { kube, live: { watchKinds() {}, view: nothing, recordApplied() {} } });
    await other.write(backup(9), null);
    expect(await storage.read()).toMatchObject({
      found: "foreign",
      message: expect.stringContaining("belongs to site s-2"),
    });
  });
});

function marksOf(bundle: string, seq: number): SiteBackup["versionMarks"] {
  return new Map([[bundle, { pair: [1, seq], floor: [1, 1] }]]);
}

function nothing() {
  return { objects: new Map(), unseen: new Map() };
}
