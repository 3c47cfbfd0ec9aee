import { execFileSync } from "node:child_process";
import type { BundleView, FleetView } from "../../../shared/contract/api/fleet.ts";
import { commitFiles } from "../git/repository.ts";
import { ask } from "./cluster.ts";
import { lastRun, type Site, type Stage, siteOf, until } from "./stage.ts";

/** One part of the demo. It throws if a check fails. */
export interface Part<On = Stage> {
  title: string;
  play(stage: On, say: (text: string) => void): Promise<void>;
}

/** The rollout file. A deployment replaces `VERSION`. */
export const ROLLOUT = `kind: Rollout/v1
bundle: pos
version: VERSION
sites: {}
waves:
  - { name: lab, sites: { ring: lab }, soak: 2s }
  - { name: rest, soak: 1s }
site: { deadline: 5m, offlineAfter: 3s, reportEvery: 1s }
`;

/** Far more than a busy machine needs. */
export const PATIENCE_MS = 120_000;
const CONFIG_MAP = "/api/v1/namespaces/shop/configmaps/till";
const SERVICE = "/api/v1/namespaces/shop/services/till";

export const join1: Part = {
  title: "the sites join and get 1.0.0",
  play: async (stage, say) => {
    await stage.fleet.release({ version: "1.0.0", greeting: "welcome", signWith: "ssh-keygen" });
    await stage.fleet.deploy("1.0.0");
    await everySiteRuns(stage, "1.0.0", stage.sites);
    await runIs(stage, "1.0.0", "completed");
    for (const site of stage.sites) await expectGreeting(site, "welcome");
    say(`all ${stage.sites.length} sites run 1.0.0, and their API servers have its objects`);
  },
};

export const waves: Part = {
  title: "1.1.0 rolls out in waves, and an offline site does not block it",
  play: async (stage, say) => {
    const offline = last(stage.sites);
    offline.cut();
    await stage.fleet.release({ version: "1.1.0", greeting: "hello" });
    await stage.fleet.deploy("1.1.0");
    const [lab] = stage.sites as [Site];
    const { healthyFor } = await until("wave lab soaks, then the next wave opens", PATIENCE_MS, async () => {
      const view = await stage.hub.view();
      const run = lastRun(view);
      if (run?.version !== "1.1.0") return false;
      const [first, rest] = run.waves;
      const opened = rest?.sites.some((site) => site.outcome !== "pending") ?? false;
      if (opened && !first?.sites.every((site) => site.outcome === "succeeded"))
        throw new Error("rest opened before lab succeeded");
      return opened && posAt(view, lab.id);
    });
    check(healthyFor >= 2, `the gate waits for the soak time of 2 s, not ${healthyFor} s`);
    say(`wave lab (${lab.id}): healthy for ${healthyFor} s, so the next wave is open`);
    const others = stage.sites.filter((site) => site !== offline);
    await everySiteRuns(stage, "1.1.0", others);
    const run = await runIs(stage, "1.1.0", "completed");
    say(`wave rest: ${others.length} of ${stage.sites.length} sites on 1.1.0; ${run.words}`);
    await until(
      `${offline.id} is shown as offline`,
      PATIENCE_MS,
      async () => siteOf(await stage.hub.view(), offline.id)?.connection === "offline",
    );
    check(posAt(await stage.hub.view(), offline.id)?.version === "1.0.0", `${offline.id} still runs 1.0.0`);
    say(`${offline.id} is offline, and still runs 1.0.0`);
    offline.mend();
    await everySiteRuns(stage, "1.1.0", [offline]);
    await expectGreeting(offline, "hello");
    say(`after it reconnects, ${offline.id} gets 1.1.0 automatically`);
  },
};

const drift: Part = {
  title: "a site corrects a manual edit and a deletion",
  play: async (stage, say) => {
    const site = stage.sites[1] ?? (stage.sites[0] as Site);
    const editHealed = await healTime(
      async () => void (await ask(site.cluster, "PATCH", CONFIG_MAP, { data: { greeting: "edited by hand" } })),
      () => expectGreeting(site, "hello", 0),
    );
    const { body } = await ask(site.cluster, "GET", SERVICE);
    const oldUid = (body["metadata"] as { uid: string }).uid;
    const deletionHealed = await healTime(
      async () => void (await ask(site.cluster, "DELETE", SERVICE)),
      async () => {
        const { status, body } = await ask(site.cluster, "GET", SERVICE);
        check(status === 200 && (body["metadata"] as { uid: string }).uid !== oldUid, "the Service is a new one");
      },
    );
    say(
      `${site.id} restored the edited ConfigMap after ${editHealed.toFixed(0)} ms, and the deleted Service after ${deletionHealed.toFixed(0)} ms`,
    );
    const texts = await until("the hub shows both events", PATIENCE_MS, async () => {
      const events = (await stage.hub.events(`site=${site.id}&limit=50`)).filter((event) => event.kind === "drift");
      const edited = events.find((event) => event.object?.includes("ConfigMap"));
      const deleted = events.find((event) => event.object?.includes("Service"));
      return (
        edited !== undefined &&
        deleted !== undefined &&
        [edited, deleted].map((event) => `${event.object} ${event.words}`)
      );
    });
    say(`events at the hub: ${texts.join("; ")}`);
  },
};

export const unhealthy: Part = {
  title: "1.2.0 does not become healthy: the first site rolls back, and the run pauses",
  play: async (stage, say) => {
    const [lab, ...others] = stage.sites as [Site, ...Site[]];
    await stage.fleet.release({ version: "1.2.0", greeting: "unhealthy", stuck: true });
    await stage.fleet.deploy("1.2.0");
    const paused = await runIs(stage, "1.2.0", "paused");
    say(`run ${paused.words}`);
    await until(`${lab.id} rolled back`, PATIENCE_MS, async () => {
      const pos = posAt(await stage.hub.view(), lab.id);
      return pos?.version === "1.1.0" && pos.state === "reverted";
    });
    await expectGreeting(lab, "hello");
    say(`${lab.id} rolled back to 1.1.0 from its own disk`);
    for (const site of others) {
      const applied = (await stage.hub.events(`site=${site.id}&limit=200`)).some(
        (event) => event.digest === paused.digest.slice(0, 32) && event.kind === "applying",
      );
      check(!applied, `${site.id} never applied 1.2.0`);
      await expectGreeting(site, "hello");
    }
    say(`no other site applied 1.2.0 (checked: ${others.map((site) => site.id).join(", ")})`);
    await stage.fleet.git("revert", "--no-edit", "HEAD");
    await stage.fleet.git("push", "--quiet", "origin", "HEAD:main");
    await everySiteRuns(stage, "1.1.0", stage.sites);
    const run = await runIs(stage, "1.1.0", "completed");
    say(`after a git revert of the rollout file, all sites run 1.1.0: ${run.words}`);
  },
};

const tampering: Part = {
  title: "a bundle with a changed byte, and one signed by an unknown key, are refused",
  play: async (stage, say) => {
    const branch = "refs/heads/bundles/pos";
    const good = gitAt(stage.fleet.bare, "rev-parse", branch);
    for (const { version, code, key, tamper } of [
      { version: "1.2.1", code: "digest", key: "pos", tamper: true },
      { version: "1.2.2", code: "threshold", key: "stranger", tamper: false },
    ]) {
      const files = await stage.fleet.forge({ version, greeting: "tampered", key });
      if (tamper) changeOneByte(files);
      commitFiles(stage.fleet.bare, "bundles/pos", files, version);
      await stage.fleet.deploy(version);
      await until(`${version} is refused at every site and at the hub`, PATIENCE_MS, async () => {
        const events = await stage.hub.events("limit=500");
        const hasRefused = (site: string) =>
          events.some((event) => event.site === site && event.kind === "refused" && event.code === code);
        return stage.sites.every((site) => hasRefused(site.id)) && hasRefused("");
      });
      const view = await stage.hub.view();
      check(!view.runs.some((run) => run.version === version), `the hub starts no run for ${version}`);
      for (const site of stage.sites) {
        check(posAt(view, site.id)?.version === "1.1.0", `${site.id} still runs 1.1.0`);
        await expectGreeting(site, "hello", 0);
      }
      say(
        `${tamper ? "changed byte" : "unknown key"}: the hub and all sites refuse the version with the code ${code}, and no run starts`,
      );
      gitAt(stage.fleet.bare, "update-ref", branch, good);
      await stage.fleet.deploy("1.1.0");
    }
    await runIs(stage, "1.1.0", "completed");
  },
};

export const hubKilled: Part = {
  title: "the hub is killed during a wave, and restarted",
  play: async (stage, say) => {
    await stage.fleet.release({ version: "1.3.0", greeting: "good day" });
    await stage.fleet.deploy("1.3.0");
    await until("the first wave of 1.3.0 is in progress", PATIENCE_MS, async () => {
      const run = lastRun(await stage.hub.view());
      // A site that has only been notified may not have its assignment yet.
      const begun = new Set(["applying", "verifying", "succeeded"]);
      return run?.version === "1.3.0" && run.waves[0]?.sites.some((site) => begun.has(site.outcome));
    });
    await stage.hub.kill();
    say("the hub got SIGKILL during the wave lab");
    const [lab] = stage.sites as [Site];
    await expectGreeting(lab, "good day");
    await stage.hub.start();
    await everySiteRuns(stage, "1.3.0", stage.sites);
    const run = await runIs(stage, "1.3.0", "completed");
    say(`after the restart, the run continued: ${run.words}`);
    await until("the hub has every event of every site once", PATIENCE_MS, async () => {
      const events = await stage.hub.events("limit=1000");
      for (const site of stage.sites) {
        const numbers = events
          .flatMap((event) => (event.site === site.id ? [event.number] : []))
          .toSorted((a, b) => a - b);
        const expected = numbers.map((_number, index) => index + 1);
        check(numbers.join() === expected.join(), `no event of ${site.id} is missing or duplicate: ${numbers.join()}`);
      }
      return true;
    });
    say("no event was lost or duplicated");
  },
};

const offlineRestart: Part = {
  title: "a site restarts without a network, corrects a manual edit, and gets 1.4.0 later",
  play: async (stage, say) => {
    const site = last(stage.sites);
    site.cut();
    await site.kill();
    await ask(site.cluster, "PATCH", CONFIG_MAP, { data: { greeting: "edited while it was down" } });
    const start = performance.now();
    await site.start();
    await expectGreeting(site, "good day");
    say(
      `${site.id} restarted without a network, and corrected the edit after ${(performance.now() - start).toFixed(0)} ms`,
    );
    await stage.fleet.release({ version: "1.4.0", greeting: "good evening" });
    await stage.fleet.deploy("1.4.0");
    const others = stage.sites.filter((other) => other !== site);
    await everySiteRuns(stage, "1.4.0", others);
    await runIs(stage, "1.4.0", "completed");
    await expectGreeting(site, "good day", 0);
    say(`the other ${others.length} sites run 1.4.0, and ${site.id} still runs 1.3.0`);
    site.mend();
    await everySiteRuns(stage, "1.4.0", [site]);
    await expectGreeting(site, "good evening");
    say(`after it reconnects, ${site.id} runs 1.4.0`);
  },
};

export const STORY: readonly Part[] = [join1, waves, drift, unhealthy, tampering, hubKilled, offlineRestart];

function posAt(view: FleetView, site: string): BundleView | undefined {
  return siteOf(view, site)?.bundles.find((bundle) => bundle.bundle === "pos");
}

export async function everySiteRuns(stage: Stage, version: string, sites: readonly Site[]): Promise<void> {
  await until(`${sites.map((site) => site.id).join(", ")} run ${version}`, PATIENCE_MS, async () => {
    const view = await stage.hub.view();
    const missing = sites.filter(({ id }) => {
      const pos = posAt(view, id);
      return pos?.version !== version || !["committed", "reverted"].includes(pos.state);
    });
    if (missing.length === 0) return true;
    const states = missing.map(({ id }) => {
      const pos = posAt(view, id);
      return `${id}: ${pos?.version ?? "nothing"} ${pos?.state ?? ""} ${pos?.waitingOn ?? ""}`;
    });
    throw new Error(states.join("; "));
  });
}

export async function runIs(
  stage: Stage,
  version: string,
  phase: string,
): Promise<NonNullable<ReturnType<typeof lastRun>>> {
  return until(`the run of ${version} is ${phase}`, PATIENCE_MS, async () => {
    const run = lastRun(await stage.hub.view());
    if (run?.version === version && run.phase === phase) return run;
    throw new Error(`${run?.version ?? "no run"} ${run?.phase ?? ""}: ${run?.words ?? ""}`);
  });
}

/** Checks the ConfigMap at the API server of a site. */
export async function expectGreeting(site: Site, greeting: string, withinMs = PATIENCE_MS): Promise<void> {
  await until(`the greeting of ${site.id} is "${greeting}"`, withinMs, async () => {
    const { body } = await ask(site.cluster, "GET", CONFIG_MAP);
    const current = (body["data"] as { greeting?: string } | undefined)?.greeting;
    if (current === greeting) return true;
    throw new Error(`it is "${current}"`);
  });
}

/** Milliseconds from the change until `isHealed` no longer throws. */
async function healTime(change: () => Promise<void>, isHealed: () => Promise<void>): Promise<number> {
  await change();
  const start = performance.now();
  await until("the object is restored", PATIENCE_MS, async () => {
    await isHealed();
    return true;
  });
  return performance.now() - start;
}

function changeOneByte(files: Record<string, Uint8Array>): void {
  const path = Object.keys(files).find((name) => name.includes("configmap") && name.includes("till"));
  const bytes = path === undefined ? undefined : files[path];
  if (path === undefined || bytes === undefined) throw new Error("the forged bundle has no ConfigMap");
  const at = Buffer.from(bytes).indexOf("tampered");
  files[path] = Buffer.from(bytes).fill("T", at, at + 1);
}

function gitAt(repository: string, ...args: string[]): string {
  return execFileSync("git", ["-C", repository, ...args], { encoding: "utf8" }).trim();
}

function last(sites: readonly Site[]): Site {
  const site = sites.at(-1);
  if (site === undefined) throw new Error("there are no sites");
  return site;
}

export function check(condition: boolean, expectation: string): asserts condition {
  if (!condition) throw new Error(`expected: ${expectation}`);
}
