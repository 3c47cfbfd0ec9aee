import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import type { RolloutList } from "../../shared/contract/api/fleet.ts";
import type { RootDocument } from "../../shared/contract/documents/root.ts";
import type { SiteRecord } from "../../shared/contract/documents/site-record.ts";
import { sha256Hex } from "../../shared/crypto/sha256.ts";
import { recordBranch } from "../../shared/source/source.ts";
import { configureHub, startWholeHub } from "../hub/whole-hub.ts";
import type { Undo } from "../lab/demo/undo.ts";
import { commitFiles, createRepository, type Files } from "../lab/git/repository.ts";
import { commitToMirror } from "../lab/mirror/folder.ts";
import { startStaticServer } from "../lab/mirror/server.ts";
import { FakeClock } from "../support/clock.ts";
import { signedFiles, signedRoot, signedSite } from "../support/fleet.ts";
import { freePort } from "../support/free-port.ts";
import { waitUntil } from "../support/wait.ts";
import type { Place, SiteAgent } from "./site-agent.ts";

const SKERRY = join(import.meta.dirname, "../../dist/skerry.js");
const TOKEN = "a-token-for-the-drills";
/** A turn of the event loop that handles a message takes more processor time than this. */
const IDLE_MICROSECONDS = 400;
export const TICK_SECONDS = 10;

/**
 * The real hub and real agents run in this process, on a clock that moves only while all of them
 * are idle. So a slow machine changes how long a drill takes, but not its result.
 */
export abstract class Fleet<Site extends SiteAgent> {
  readonly sites: Site[] = [];
  readonly clock = new FakeClock(Date.now());
  afterTick = async (): Promise<void> => {};
  readonly #dir = mkdtempSync(join(tmpdir(), "skerry-drill-"));
  readonly #repository = createRepository(this.#dir, "fleet.git");
  readonly #mirror = join(this.#dir, "mirror");
  readonly #branches: Record<string, Files> = {};
  #url = "";

  protected abstract addSites(place: Place): Promise<void>;
  /** Signs the site records, and releases what runs before the drill. Returns the number of runs. */
  protected abstract install(): number;
  abstract isWorking(site: Site): boolean | Promise<boolean>;

  protected async open(bundles: RootDocument["bundles"], undo: Undo): Promise<void> {
    const [dir, { clock }, hubPort] = [this.#dir, this, await freePort()];
    undo.add(() => rmSync(dir, { recursive: true, force: true, maxRetries: 3 }));
    const root = signedRoot({ hubs: [{ url: `mqtt://127.0.0.1:${hubPort}`, ca: "" }], bundles });
    mkdirSync(this.#mirror);
    this.commit("trust", signedFiles("root/1.json", root));
    const mirror = await startStaticServer(this.#mirror);
    undo.add(() => mirror.stop());
    const place = { dir, clock, hubPort, mirrorPort: mirror.port, rootDigest: sha256Hex(root.body), undo };
    await this.addSites(place);
    const count = this.install();
    writeFileSync(join(dir, "token"), TOKEN);
    const config = {
      ...configureHub(dir, { url: dir }),
      root: { digest: place.rootDigest },
      poll: "1m",
      lease: "20d",
      mqtt: { host: "127.0.0.1", port: hubPort },
      http: { host: "127.0.0.1", port: 0, tokenFile: join(dir, "token") },
    };
    const hub = await startWholeHub(dir, config, clock);
    undo.add(() => hub.stop());
    this.#url = hub.url;
    await waitUntil(async () => (await this.rollouts()).runs.length === count);
    for (const site of this.sites) await site.start();
    await this.tickUntil(async ({ runs }) => {
      const working = await Promise.all(this.sites.map(async (site) => await this.isWorking(site)));
      return runs.every(({ phase }) => phase === "completed") && working.every(Boolean);
    });
  }

  name(bundle: string, version: string, file: object, rollout = bundle): void {
    const text = JSON.stringify({ kind: "Rollout/v1", bundle, version, sites: {}, waves: [], ...file });
    this.commit("main", { [`rollouts/${rollout}.yaml`]: text });
  }

  signRecords(change: (record: SiteRecord) => Partial<SiteRecord>): void {
    for (const site of this.sites) {
      site.record = { ...site.record, ...change(site.record), number: site.record.number + 1 };
      this.commit(recordBranch(sha256Hex(site.id)), signedFiles(`sites/${site.id}.json`, signedSite(site.record)));
    }
  }

  /** The hub reads Git in another process, whose work the clock cannot see. */
  async untilHubHasRead(earlierRuns = 2): Promise<void> {
    await this.tickUntil(
      ({ runs, rollouts }) => runs.length > earlierRuns || rollouts.some(({ refused }) => refused !== null),
    );
  }

  async tick(): Promise<void> {
    this.clock.advance(TICK_SECONDS * 1000);
    await this.untilIdle();
    await this.afterTick();
    await this.untilIdle();
  }

  protected async untilIdle(): Promise<void> {
    for (let quietRounds = 0; quietRounds < 3;) {
      const before = process.cpuUsage();
      await setTimeout(1);
      const { user, system } = process.cpuUsage(before);
      quietRounds = user + system < IDLE_MICROSECONDS ? quietRounds + 1 : 0;
    }
  }

  async rollouts(): Promise<RolloutList> {
    const response = await fetch(`${this.#url}/api/v1/rollouts`, {
      headers: { authorization: `Bearer ${TOKEN}`, connection: "close" },
    });
    return (await response.json()) as RolloutList;
  }

  /** Returns all that the command has printed, whatever its exit code is. */
  skerry(command: string): Promise<string> {
    const options = { cwd: this.#dir, env: { HOME: this.#dir, SKERRY_HUB: this.#url, SKERRY_TOKEN: TOKEN } };
    return new Promise((resolve) => {
      execFile(process.execPath, [SKERRY, ...command.split(" ")], options, (_, out, err) => resolve(out + err));
    });
  }

  async tickUntil(isDone: (list: RolloutList) => boolean | Promise<boolean>): Promise<void> {
    let list: RolloutList | undefined;
    const check = async (): Promise<boolean> => {
      list = await this.rollouts();
      if (await isDone(list)) return true;
      await this.tick();
      return false;
    };
    await waitUntil(check, () => JSON.stringify(list?.runs.map(({ words, reasons }) => [words, reasons])));
  }

  protected commit(branch: string, files: Files, subject = "change"): void {
    const all = branch.startsWith("bundles/") ? files : { ...this.#branches[branch], ...files };
    this.#branches[branch] = all;
    if (branch !== "main") commitToMirror(this.#mirror, branch, all, subject);
    commitFiles(this.#repository, branch, all, subject);
  }
}
