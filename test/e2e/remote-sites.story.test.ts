import { execFile } from "node:child_process";
import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { parse, stringify } from "yaml";
import type { Status } from "../../agent/status/status.ts";
import type { FleetView } from "../../shared/contract/api/fleet.ts";
import { ask, type Cluster } from "../lab/demo/cluster.ts";
import { labClusters } from "../lab/demo/clusters.ts";
import { type Program, startProgram } from "../lab/demo/program.ts";
import { Undo } from "../lab/demo/undo.ts";
import { type JoinStage, joinStage } from "../lab/join/stage.ts";
import { freePort } from "../support/free-port.ts";
import { waitFor } from "../support/wait.ts";

/**
 * One fleet has a ship that cannot reach the hub, and a plant whose owner approves each update. The
 * tests build on each other.
 */

const AGENT = join(import.meta.dirname, "../../dist/skerry-agent.js");
const LONG = { timeout: 900_000 };
const undo = new Undo();
let stage: JoinStage;
let ship: Machine;
let plant: Machine;
let drive = "";

class Machine {
  readonly #folder: string;
  readonly #cluster: Cluster;
  #program: Program | undefined;

  constructor(id: string, cluster: Cluster) {
    this.#folder = join(stage.dir, id);
    this.#cluster = cluster;
    mkdirSync(this.#folder);
    cpSync(join(stage.fleet.dir, `joins/sites/${id}.yaml`), join(this.#folder, "join.yaml"));
    undo.add(() => this.#program?.stop());
  }

  /** Lets the machine look for its hub at a port where nothing listens. */
  async cutOff(): Promise<object> {
    const [file, port] = [join(this.#folder, "join.yaml"), await freePort()];
    const joinFile = parse(readFileSync(file, "utf8"));
    writeFileSync(file, stringify({ ...joinFile, hub: { ...joinFile.hub, url: `https://127.0.0.1:${port}` } }));
    return { hub: { url: `mqtts://127.0.0.1:${port}` } };
  }

  async start(settings: object): Promise<void> {
    await this.#program?.stop();
    const { server, agentTokenFile: tokenFile } = this.#cluster;
    const common = { join: "join.yaml", dataDir: "data", page: "none", clock: { syncedFile: "join.yaml" } };
    const config = { ...common, kube: { server, tokenFile }, reconnect: { within: "0s", atMost: "1s" }, ...settings };
    writeFileSync(join(this.#folder, "agent.yaml"), stringify(config));
    const args = ["run", "--config", join(this.#folder, "agent.yaml")];
    this.#program = startProgram("the agent", AGENT, args, join(this.#folder, "agent.log"));
  }

  run(...args: string[]): Promise<{ code: number; out: string }> {
    return new Promise((resolve) =>
      execFile(process.execPath, [AGENT, ...args, "--config", join(this.#folder, "agent.yaml")], (error, out, err) =>
        resolve({ code: Number(error?.code ?? 0), out: out + err }),
      ),
    );
  }

  async status(): Promise<Status> {
    return JSON.parse((await this.run("status", "-o", "json")).out) as Status;
  }

  /** Reads from the cluster which version runs, and with which password. */
  async runs(): Promise<string> {
    const { body } = await ask(this.#cluster, "GET", "/api/v1/namespaces/shop/secrets/till");
    const { version = "", password = "" } = (body["data"] ?? {}) as Record<string, string>;
    return `${atob(version)} ${atob(password)}`;
  }
}

async function skerry(...args: string[]): Promise<string> {
  const { code, out, err } = await stage.skerry(...args);
  expect({ code, err: code === 0 ? "" : out + err }).toEqual({ code: 0, err: "" });
  return out;
}

async function release(version: string, more: object = {}): Promise<void> {
  const { fleet } = stage;
  const source = { kind: "BundleSource/v1", name: "pos", version, content: { manifests: "manifests" } };
  const rules = { scope: [{ sites: {} }], health: { holdFor: "0", deadline: "2m" }, secretVariables: ["PASSWORD"] };
  fleet.put("bundles/pos/bundle.yaml", stringify({ ...source, ...rules, plainSecrets: ["shop/till"], ...more }));
  fleet.put(
    "bundles/pos/manifests/all.yaml",
    `{ apiVersion: v1, kind: Namespace, metadata: { name: shop } }
---
apiVersion: v1
kind: Secret
metadata: { name: till, namespace: shop }
stringData: { version: ${version}, password: "\${PASSWORD}" }
`,
  );
  const rollout = { kind: "Rollout/v1", bundle: "pos", version, sites: {}, waves: [{ name: "all", soak: "0s" }] };
  fleet.put("rollouts/pos.yaml", stringify({ ...rollout, site: { offlineAfter: "30s", reportEvery: "10s" } }));
  await fleet.git("add", "bundles");
  await fleet.git("commit", "--quiet", "-m", `pos ${version}`);
  await skerry("bundle", "build", "bundles/pos");
  await skerry("bundle", "sign", `pos@${version}`, "--key", "../keys/pos");
  await skerry("bundle", "publish", `pos@${version}`);
  await fleet.commit(`Deploy pos ${version}`);
}

async function setPassword(password: string): Promise<void> {
  writeFileSync(join(stage.dir, "password"), password);
  await skerry("secret", "set", "pos", "PASSWORD", "--from-file", "../password", "--key", "../keys/site");
}

const fleetView = () => stage.get("/api/v1/fleet") as Promise<FleetView>;
const viewOf = async (id: string) => (await fleetView()).sites.find((site) => site.id === id);
const untilCompleted = (version: string) => skerry("rollout", "watch", "pos", "--version", version, "--for", "5m");

async function writeDrive(expected: string): Promise<void> {
  await waitFor(async () => expect(await skerry("drive", "write", drive, "ship")).toContain(expected));
}

async function approveAtPlant(version: string): Promise<void> {
  await waitFor(async () =>
    expect(await plant.run("approve", `pos@${version}`, "--who", "Grace")).toMatchObject({ code: 0 }),
  );
}

beforeAll(async () => {
  stage = await joinStage(undo);
  stage.env["XDG_CONFIG_HOME"] = join(stage.dir, "config");
  drive = join(stage.dir, "drive");
  const clusters = (await labClusters(2, undo, { hasWatchList: true })) as [Cluster, Cluster];
  writeFileSync(join(stage.dir, "sites.csv"), "site,bundles,displayName\nship,pos,\nplant,pos,Bottling plant\n");
  await skerry("join", "create", "sites", "--from", "../sites.csv", "--each");
  [ship, plant] = [new Machine("ship", clusters[0]), new Machine("plant", clusters[1])];
  const cutOff = await ship.cutOff();
  await Promise.all([ship.start(cutOff), plant.start({ owner: { approve: true } })]);
}, LONG.timeout);
afterAll(() => undo.all(), LONG.timeout);

let hasFailed = false;
beforeEach(({ skip, onTestFailed }) => {
  skip(hasFailed, "an earlier part of the story has failed");
  onTestFailed(() => void (hasFailed = true));
});

describe("a ship and a plant", LONG, () => {
  test("the ship joins by drive, and the first installation at the plant needs no approval", async () => {
    await skerry("drive", "write", drive, "--join", "joins/sites/ship.yaml");
    expect(await ship.run("adopt", drive, "--report")).toMatchObject({
      code: 1,
      out: expect.stringMatching(/the drive has no record with its keys.*request to join is in/s),
    });
    expect(await skerry("drive", "read", drive)).toContain("Next: skerry site accept --batch sites");
    expect(readdirSync(join(drive, "reports"))).toEqual([]);
    await waitFor(async () => expect((await plant.status()).joining?.message).toContain("must accept"));
    await skerry("site", "accept", "--batch", "sites", "--key", "../keys/site");
    await setPassword("first");
    await release("1.0.0");
    await waitFor(async () => expect(await plant.runs()).toBe("1.0.0 first"));

    await writeDrive("pos 1.0.0");
    expect(readdirSync(join(drive, "sites"))).toEqual(["ship.zst"]);
    const { code, out } = await ship.run("adopt", drive, "--report");
    expect([code, out]).toEqual([0, expect.stringContaining("pos 1.0.0: adopted\npos 1.0.0: committed\n")]);
    expect(await ship.runs()).toBe("1.0.0 first");
    expect(await skerry("drive", "read", drive)).toContain("ship: the hub has stored its report");
    expect(await skerry("drive", "read", drive)).toContain("ship: the hub already has this report");
    expect(await viewOf("ship")).toMatchObject({
      connection: "never",
      bundles: [{ version: "1.0.0", state: "committed" }],
    });
    // With the ship in the quorum, this run could not complete.
    await untilCompleted("1.0.0");
  });

  test("a drive is only for its site, and the hub refuses a report that was changed", async () => {
    const refusal = (text: string) => ({ code: expect.any(Number), err: expect.stringContaining(text) });
    expect(await stage.skerry("drive", "write", drive, "plant")).toMatchObject(refusal("records of other sites: ship"));
    expect(await stage.skerry("drive", "write", ".", "ship")).toMatchObject(refusal("other files that a drive would"));
    expect(await stage.skerry("publish", "--to", drive)).toMatchObject(refusal("would get the records of all"));
    expect(await plant.run("adopt", drive)).toEqual({
      code: 1,
      out: expect.stringContaining("not written for the site plant"),
    });
    const report = JSON.parse(readFileSync(join(drive, "reports/ship.json"), "utf8"));
    writeFileSync(join(stage.dir, "forged.json"), JSON.stringify({ ...report, site: "plant" }));
    expect(await stage.skerry("drive", "read", "../forged.json")).toMatchObject(
      refusal("the hub refuses this file: signature"),
    );
  });

  test("the plant shows what waits, and starts it only after the approval and the hold", async () => {
    await release("1.1.0");
    await waitFor(async () => {
      const { out } = await plant.run("status");
      expect(out).toMatch(/^Healthy, but pos 1.1.0 waits for your approval.*that change: till\..*dry run +passed/s);
    });
    await waitFor(async () => expect(await skerry("site", "show", "plant")).toContain("owner's approval"));
    expect(await plant.run("approve", "pos@1.2.0", "--who", "Grace")).toMatchObject({ code: 1 });
    await plant.run("hold", "--reason", "production");
    await approveAtPlant("1.1.0");
    await waitFor(async () => {
      const waiting = [{ version: "1.1.0", waitsFor: "hold", approved: { who: "Grace" } }];
      expect(await plant.status()).toMatchObject({ name: "Bottling plant", held: { leftSeconds: null }, waiting });
    });
    expect(await plant.runs()).toBe("1.0.0 first");
    await plant.run("release");
    await untilCompleted("1.1.0");
    expect(await plant.runs()).toBe("1.1.0 first");
    expect(JSON.stringify(await stage.get("/api/v1/events"))).toContain("Grace has approved pos 1.1.0");
  });

  test("the ship climbs through the version that it has missed, and gets a new password", async () => {
    await release("1.2.0", { from: "1.1.0" });
    await approveAtPlant("1.2.0");
    await untilCompleted("1.2.0");
    await writeDrive("pos 1.1.0, then 1.2.0");
    cpSync(drive, `${drive}-old`, { recursive: true });
    expect((await ship.run("adopt", drive, "--report")).out).toMatch(/installs 1.1.0 first\npos 1.2.0: committed/);
    expect((await ship.status()).bundles).toMatchObject([{ previous: "1.1.0" }]);
    await skerry("drive", "read", drive);

    await setPassword("second");
    await writeDrive("pos 1.2.0 (not its newest values");
    await skerry("rollout", "start", "pos", "--records-only", "--reason", "a new password");
    await waitFor(async () =>
      expect((await plant.status()).waiting).toMatchObject([{ kind: "secrets", waitsFor: "approval" }]),
    );
    expect(await plant.runs()).toBe("1.2.0 first");
    await approveAtPlant("1.2.0");
    await waitFor(async () => expect(await plant.runs()).toBe("1.2.0 second"));
    await writeDrive("pos 1.2.0\n");
    expect((await ship.run("adopt", drive, "--report")).out).toContain("pos 1.2.0: adopted with site record");
    expect(await ship.run("adopt", `${drive}-old`, "--report")).toMatchObject({
      code: 1,
      out: expect.stringContaining("since this drive was written"),
    });
    expect(await ship.runs()).toBe("1.2.0 second");
  });

  test("the ship gets the password that has passed the waves, although a newer one was reverted", async () => {
    const rotate = async (password: string) => {
      const recordOfPlant = async () => (await plant.status()).record ?? 0;
      const before = await recordOfPlant();
      await setPassword(password);
      await waitFor(async () => expect(await recordOfPlant()).toBeGreaterThan(before));
      await skerry("rollout", "start", "pos", "--records-only", "--reason", "a new password");
      await approveAtPlant("1.2.0");
      await waitFor(async () => expect(await plant.runs()).toBe(`1.2.0 ${password}`));
      await untilCompleted("1.2.0");
    };
    const visit = async () => {
      await writeDrive("pos 1.2.0");
      expect(await ship.run("adopt", drive, "--report")).toMatchObject({ code: 0 });
      return await ship.runs();
    };
    await untilCompleted("1.2.0");
    // No drive is written while this password is the newest, and no report comes back.
    await rotate("third");
    await rotate("wrong");
    expect(await visit()).toBe("1.2.0 wrong");
    await skerry("rollout", "revert", "pos", "--reason", "the password is wrong");
    await waitFor(async () => expect(await plant.runs()).toBe("1.2.0 third"));
    expect(await visit()).toBe("1.2.0 third");

    await rotate("second");
    expect(await visit()).toBe("1.2.0 second");
  });

  test("the ship comes online before its last report was read, and keeps what it has", async () => {
    await ship.start({});
    await waitFor(async () => expect(await viewOf("ship")).toMatchObject({ connection: "online", held: null }));
    await waitFor(async () => expect((await viewOf("ship"))?.visitedAt).toBeUndefined());
    expect(await skerry("drive", "read", drive)).toContain("ship: the hub already has this report, or a newer one");
    expect(await ship.runs()).toBe("1.2.0 second");
    const { events } = (await stage.get("/api/v1/events?site=ship&limit=1000")) as { events: { kind: string }[] };
    expect(events.filter(({ kind }) => kind === "applying")).toHaveLength(7);
    expect(JSON.stringify(await stage.get("/api/v1/events?limit=1000"))).not.toMatch(/restored|two machines/);
  });

  test("an approval covers the steps to its version, and a revert needs none", async () => {
    await release("1.3.0");
    await untilCompleted("1.3.0");
    await release("1.4.0", { from: "1.3.0" });
    await untilCompleted("1.4.0");
    expect(await plant.runs()).toBe("1.2.0 second");
    await waitFor(async () => {
      const changes = expect.arrayContaining(["The site first installs 1.3.0."]);
      expect((await plant.status()).waiting).toMatchObject([{ version: "1.4.0", changes, dryRun: null }]);
    });
    await approveAtPlant("1.4.0");
    await waitFor(async () =>
      expect((await plant.status()).bundles).toMatchObject([{ committed: "1.4.0", previous: "1.3.0" }]),
    );
    await skerry("rollout", "revert", "pos", "--reason", "a test");
    await waitFor(async () =>
      expect([await plant.runs(), await ship.runs()]).toEqual(["1.3.0 second", "1.3.0 second"]),
    );
  });

  test("a version waits for the owner's window, and the run does not", async () => {
    const windowIn = (hours: number) => {
      const cron = `0 ${(new Date().getUTCHours() + hours) % 24} * * *`;
      return { owner: { windows: [{ cron, for: "4h", zone: "UTC" }] } };
    };
    await plant.start(windowIn(12));
    await release("1.5.0");
    await untilCompleted("1.5.0");
    await waitFor(async () => expect(await skerry("site", "show", "plant")).toContain("waits for the owner's window"));
    expect((await plant.run("status")).out).toMatch(/^Healthy, but pos 1.5.0 waits for the next window.*opens on /s);
    expect(await plant.runs()).toBe("1.3.0 second");
    await plant.start(windowIn(23));
    await waitFor(async () => expect(await plant.runs()).toBe("1.5.0 second"));
  });

  test("the agent's log warns of an abbreviated time zone in the owner's window", async () => {
    const log = () => readFileSync(join(stage.dir, "plant", "agent.log"), "utf8");
    // The windows so far were in UTC.
    expect(log()).not.toContain("abbreviation");
    await plant.start({ owner: { windows: [{ cron: "0 2 * * *", for: "4h", zone: "BST" }] } });
    const warning = "the time zone BST in owner.windows is an abbreviation, which stands for Asia/Dhaka";
    await waitFor(async () => expect(log()).toContain(warning));
  });
});
