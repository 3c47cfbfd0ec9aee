import { execFile } from "node:child_process";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, test } from "vitest";
import { parseDocument } from "yaml";
import type { RolloutList } from "../../shared/contract/api/fleet.ts";
import { asAdvised } from "../cli/apply/team.ts";
import { ask, type Cluster } from "../lab/demo/cluster.ts";
import { Undo } from "../lab/demo/undo.ts";
import type { Clone, PullRequests } from "../lab/git/pull-requests.ts";
import type { JoinStage } from "../lab/join/stage.ts";
import { seeded } from "../support/clock.ts";
import { blockOf } from "../support/page-blocks.ts";
import { waitFor } from "../support/wait.ts";
import { shopsByPullRequests } from "./pull-request-shops.ts";

/**
 * A team runs two shops by pull requests, with a protected `main`, a real hub and real agents. Each
 * test has an application of its own. s-1 is for staging, and s-2 is production.
 */

const AGENT = join(import.meta.dirname, "../../dist/skerry-agent.js");
const LONG = { timeout: 900_000 };
const SLOWLY = { everyMs: 500 };
const CLOSED = `windows: [{ cron: "0 ${(new Date().getUTCHours() + 12) % 24} * * *", for: 1h, zone: UTC }]\n`;
const undo = new Undo();
let stage: JoinStage;
let host: PullRequests;
let clusters: Cluster[];

const keys = (...names: string[]): string[] => names.flatMap((name) => ["--key", join(stage.fleet.keys, name)]);

async function succeed(clone: Clone, ...args: string[]): Promise<string> {
  const { code, text } = await clone.skerry(...args);
  expect(code, text).toBe(0);
  return text;
}

const apply = (...more: string[]): Promise<string> => succeed(host.job(), "apply", ...keys("pos", "site"), ...more);

const scheduledJob = (key = "pos") => host.job().skerry("apply", "--catch-up", ...keys(key));

/** Checks and merges one pull request, runs the job, and waits for all runs. */
async function ship(change: string | ((clone: Clone) => unknown)): Promise<{ commit: string; plan: string }> {
  const branch = typeof change === "string" ? change : host.open(change);
  const { code, text } = await host.check(branch);
  expect(code, text).toBe(0);
  const commit = host.merge(branch);
  await apply("--watch", "--timeout", "3m");
  return { commit, plan: text };
}

/** Unlike the pipeline, this person reads the secrets. */
function keyHolder(clone = host.clone(), input = ""): Clone {
  return Object.assign(clone, { input, env: { ...host.env, HOME: stage.dir } });
}

/** Returns, for each cluster, what the pattern captures in the object. */
function held(path: string, pattern: RegExp): Promise<(string | undefined)[]> {
  return Promise.all(
    clusters.map(async (cluster) => pattern.exec(JSON.stringify((await ask(cluster, "GET", path)).body))?.[1]),
  );
}

const texts = (name: string, namespace = "shop") =>
  held(`/api/v1/namespaces/${namespace}/configmaps/${name}`, /"text":"(.*?)"/);
const images = () => held("/apis/apps/v1/namespaces/shop/deployments/till", /till:([\d.]+)@/);

function rolloutYaml(bundle: string, sites = ""): string {
  return `kind: Rollout/v1\nbundle: ${bundle}\nversion: 1.4.2\nsites: { ${sites} }\nwaves: [{ name: all }]\n`;
}

function addApplication(clone: Clone, name: string, text: string, more = ""): void {
  const policy = "scope: [{ sites: {} }]\nhealth: { holdFor: 1s, deadline: 3m }\n";
  clone.write(
    `bundles/${name}/bundle.yaml`,
    `kind: BundleSource/v1\nname: ${name}\nversion: 1.4.2\ncontent: { manifests: . }\n${policy}${more}`,
  );
  clone.write(
    `bundles/${name}/text.yaml`,
    `apiVersion: v1\nkind: ConfigMap\nmetadata: { name: ${name}, namespace: shop }\ndata: { text: "${text}" }\n`,
  );
  clone.write(`rollouts/${name}.yaml`, rolloutYaml(name));
}

function setValue(clone: Clone, site: string, bundle: string, value: string): void {
  const draft = parseDocument(clone.read(`sites/${site}.yaml`));
  draft.setIn(["values", bundle, "VALUE"], value);
  clone.write(`sites/${site}.yaml`, draft.toString({ lineWidth: 0 }));
}

beforeAll(async () => {
  ({ stage, host, clusters } = await shopsByPullRequests(undo, ["staging", "prod"]));
}, LONG.timeout);
afterAll(() => undo.all(), LONG.timeout);

const TILL = `apiVersion: apps/v1
kind: Deployment
metadata: { name: till, namespace: shop }
spec:
  selector: { matchLabels: { app: till } }
  template:
    metadata: { labels: { app: till } }
    spec:
      containers:
        - name: till
          image: registry.example/till:1.4.2@sha256:${"1".repeat(64)}
`;

test("a new image, a revert, a hotfix and a promotion each take one pull request", LONG, async () => {
  const image =
    (tag: string, folder = "pos") =>
    (clone: Clone) =>
      clone.edit(`bundles/${folder}/till.yaml`, /till:[\d.]+/, `till:${tag}`);
  await ship((clone) => {
    addApplication(clone, "pos", "hello", "rollouts: [pos-staging, pos]\n");
    clone.write("bundles/pos/till.yaml", TILL);
    clone.write("rollouts/pos-staging.yaml", rolloutYaml("pos", "env: staging"));
    clone.write("rollouts/pos.yaml", `${rolloutYaml("pos", "env: prod")}after: [{ rollout: pos-staging }]\n`);
  });
  const bad = await ship(image("1.5.0"));
  expect(await images()).toEqual(["1.5.0", "1.5.0"]);
  for (const page of ["operate/pull-requests.md", "../README.md"])
    expect(`${bad.plan}\n`).toBe(blockOf(page, "Plan: "));

  host.merge(host.open((clone) => clone.edit("rollouts/pos.yaml", /$/, CLOSED)));
  await ship(host.revert(bad.commit));
  expect(await images()).toEqual(["1.4.2", "1.4.2"]);

  await ship((clone) => {
    cpSync(join(clone.folder, "bundles/pos"), join(clone.folder, "bundles/pos-hotfix"), { recursive: true });
    clone.edit("bundles/pos-hotfix/bundle.yaml", /(version: )1.4.2(.*)pos-staging, /s, "$11.4.3-hotfix.1$2");
    clone.edit("bundles/pos/bundle.yaml", ", pos]", "]");
    clone.write("rollouts/pos.yaml", rolloutYaml("pos", "env: prod"));
    image("1.4.9", "pos-hotfix")(clone);
  });
  await ship(image("1.6.0"));
  expect(await images()).toEqual(["1.6.0", "1.4.9"]);

  const promotion = await ship((clone) => {
    clone.git("rm", "-r", "bundles/pos-hotfix");
    clone.edit("rollouts/pos.yaml", /version: .*/, "version: 1.4.4");
  });
  expect(promotion.plan).toMatch(/pos 1.4.3-hotfix.1 -> 1.4.4.*till:1.6.0.*pos: 1 site, at once/s);
  expect(await images()).toEqual(["1.6.0", "1.6.0"]);
});

test("an application, a value, a label, a namespace and a removal each take one pull request", LONG, async () => {
  const variables = "variables: { VALUE: { default: hello }, TOWN: { label: town, default: nowhere } }\n";
  await ship((clone) => addApplication(clone, "team-menu", `\${VALUE} \${TOWN}`, variables));
  await ship((clone) => setValue(clone, "s-2", "team-menu", "welcome"));
  expect(await texts("team-menu")).toEqual(["hello nowhere", "welcome nowhere"]);
  await ship((clone) => clone.edit("sites/s-1.yaml", "env: staging", "env: staging, town: bonn"));
  expect(await texts("team-menu")).toEqual(["hello bonn", "welcome nowhere"]);

  const branch = host.open((clone) => clone.edit("bundles/team-menu/text.yaml", "shop", "bar"));
  const laptop = keyHolder();
  laptop.git("switch", branch);
  const published = (): string => host.origin.git("rev-parse", "trust", "bundles/team-menu");
  const before = published();
  await succeed(laptop, "release", "team-menu", "--delegate", "--branch", branch, "--no-publish", ...keys("root"));
  expect(published()).toBe(before);
  await ship(branch);
  expect(await texts("team-menu", "bar")).toEqual(["hello bonn", "welcome nowhere"]);

  // A job without a token publishes the label, but cannot start a run.
  host.merge(host.open((clone) => clone.edit("sites/s-1.yaml", "bonn", "kiel")));
  await succeed(Object.assign(host.job(), { env: {} }), "apply", ...keys("site"));
  expect(await host.clone().skerry("plan", "--exit-code")).toEqual({
    code: 3,
    text: expect.stringContaining("values for team-menu wait at s-1"),
  });
  await apply("--catch-up", "--watch", "--timeout", "3m");
  expect(await texts("team-menu", "bar")).toEqual(["hello kiel", "welcome nowhere"]);

  // The job after a merge stays green without its key, but the scheduled job does not.
  host.merge(host.open((clone) => clone.edit("bundles/team-menu/text.yaml", 'text: "', 'text: "oh ')));
  await succeed(host.job(), "apply", ...keys("site"));
  expect(await scheduledJob("site")).toEqual({ code: 3, text: expect.stringContaining("a key holder runs") });

  await ship((clone) =>
    clone.edit("bundles/team-menu/bundle.yaml", /content: .*/, "remove: true\naccept: [removal:team-menu]"),
  );
  expect(await texts("team-menu", "bar")).toEqual([undefined, undefined]);
});

test("a merged secret is delivered, and one that was set for later travels with no value", LONG, async () => {
  const set = ["secret", "set", "team-db", "PIN", ...keys("site")];
  const pins = async () =>
    (await held("/api/v1/namespaces/shop/secrets/db", /"pin":"(.*?)"/)).map((pin) => atob(pin ?? ""));
  await succeed(keyHolder(host.job(), "first"), ...set);
  await ship((clone) => {
    addApplication(clone, "team-db", `\${VALUE}`, "variables: { VALUE: { default: hello } }\nsecretVariables: [PIN]\n");
    clone.write(
      "bundles/team-db/db.yaml",
      `apiVersion: v1\nkind: Secret\nmetadata: { name: db, namespace: shop }\nstringData: { pin: "\${PIN}" }\n`,
    );
  });
  await succeed(keyHolder(host.clone(), "second"), ...set, "--branch", "pin", "--no-publish");
  await ship("pin");
  expect(await pins()).toEqual(["second", "second"]);

  await succeed(keyHolder(host.job(), "for later"), ...set, "-l", "env=prod");
  host.merge(host.open((clone) => setValue(clone, "s-1", "team-db", "welcome")));
  expect(await apply()).toMatch(/wait at s-1, because .* to s-2\. .*skerry rollout start team-db --records-only/);
  expect(await scheduledJob()).toEqual({ code: 3, text: expect.stringContaining("would bring a secret to s-2") });
  await succeed(host.clone(), "rollout", "status", "team-db");
  expect([await pins(), await texts("team-db")]).toEqual([
    ["second", "second"],
    ["hello", "hello"],
  ]);

  const waves = "waves: [{ name: first, sites: { env: staging } }, { name: last, soak: 1h }]";
  const soak = host.merge(host.open((clone) => clone.edit("rollouts/team-db.yaml", /waves: .*/, waves)));
  await waitFor(async () => expect(await pins()).toEqual(["second", "for later"]), SLOWLY);
  const { text } = await host.check(host.open((clone) => setValue(clone, "s-1", "team-db", "again")));
  expect(text).toMatch(/is under way.*Wave first .* soaks again/s);
  const rotation = await succeed(keyHolder(host.clone(), "third"), ...set, "--dry-run");
  expect(rotation).toMatch(/The run team-db-\d+ is under way, and delivers them/);
  const relabel = await succeed(keyHolder(), "site", "label", "s-1", "mark=new", "--dry-run", ...keys("site"));
  expect(relabel).toMatch(/the run team-db-\d+ is under way, so the new labels move s-1 to no other wave/);
  await ship(host.revert(soak));
});

const setText = (name: string, text: string) => (clone: Clone) =>
  clone.edit(`bundles/${name}/text.yaml`, /text: "\w+/, `text: "${text}`);
const untilTexts = (name: string, ...expected: string[]) =>
  waitFor(async () => expect(await texts(name)).toEqual(expected), SLOWLY);
const lastRun = async (name: string) =>
  ((await stage.get(`/api/v1/rollouts?rollout=${name}&last=1`)) as RolloutList).runs.at(-1);
const closeWindow = (name: string) =>
  host.merge(host.open((clone) => clone.edit(`rollouts/${name}.yaml`, /$/, CLOSED)));
const openWindow = (name: string) => host.merge(host.open((clone) => clone.edit(`rollouts/${name}.yaml`, CLOSED, "")));

test("a person's pause outlasts a merge and a release", LONG, async () => {
  const name = "team-pause";
  const pause = () => succeed(host.clone(), "rollout", "pause", name, "--reason", "it looks wrong");
  await ship((clone) => addApplication(clone, name, "good"));
  const waves = "waves: [{ name: first, sites: { env: staging }, soak: 1h }, { name: last }]";
  host.merge(host.open((clone) => clone.edit(`rollouts/${name}.yaml`, /waves: .*/, waves)));
  host.merge(host.open(setText(name, "suspect")));
  await apply();
  await untilTexts(name, "suspect", "good");
  await pause();

  const branch = host.open(setText(name, "later"));
  const { text } = await host.check(branch);
  expect(text).toMatch(/has 1.4.2 at \d of 2 sites, and this replaces the run team-pause-\d.*"good" -> "later"/s);
  const [, command = ""] = /the pause stays.*`skerry (.*)`/.exec(text) ?? [];
  host.merge(branch);
  await apply();
  await waitFor(async () => expect(await lastRun(name)).toMatchObject({ version: "1.4.4", phase: "paused" }), SLOWLY);
  expect(await scheduledJob()).toEqual({ code: 3, text: expect.stringContaining("is paused") });
  expect(await texts(name)).toEqual(["suspect", "good"]);
  await succeed(host.clone(), ...command.split(" "));
  await untilTexts(name, "later", "good");

  await pause();
  const laptop = host.job();
  setText(name, "fixed")(laptop);
  laptop.edit(`rollouts/${name}.yaml`, ", soak: 1h", "");
  await succeed(laptop, "release", name, ...keys("pos"));
  await waitFor(async () => expect(await lastRun(name)).toMatchObject({ version: "1.4.5", phase: "paused" }), SLOWLY);
  expect(await texts(name)).toEqual(["later", "good"]);
  await succeed(laptop, "rollout", "resume", name, "--reason", "it is fixed");
  await untilTexts(name, "fixed", "fixed");
});

test("while the window is closed, each way back works as the plan advises it", LONG, async () => {
  const name = "team-back";
  const file = `rollouts/${name}.yaml`;
  const close = () => closeWindow(name);
  const shipNow = (text: string) => {
    host.merge(host.open((clone) => clone.write(file, clone.read(file).replace(CLOSED, ""))));
    return ship(setText(name, text));
  };
  const revert = (commit: string) => {
    host.merge(host.revert(commit));
    return apply();
  };
  await ship((clone) =>
    addApplication(clone, name, `good \${VALUE}`, "floor: 1.4.2\nvariables: { VALUE: { default: a } }\n"),
  );
  await ship((clone) => setValue(clone, "s-2", name, "b"));

  // One shop's earlier value does not stand in the way of a rollback.
  const bad = await shipNow("bad");
  close();
  const undone = await ship(host.revert(bad.commit));
  expect(await texts(name)).toEqual(["good a", "good b"]);

  // The revert of that revert needs a person's consent. It then waits for the window, which is no
  // difference to the scheduled job.
  const source = `bundles/${name}/bundle.yaml`;
  const again = host.revert(undone.commit);
  expect((await host.check(again)).text).toContain("--accept reverted:1.4.3");
  host.merge(again);
  host.merge(host.open((clone) => clone.write(source, `${clone.read(source)}accept: [reverted:1.4.3]\n`)));
  await apply();
  await waitFor(async () => expect(await lastRun(name)).toMatchObject({ version: "1.4.4" }), SLOWLY);
  expect([(await scheduledJob()).code, await texts(name)]).toEqual([0, ["good a", "good b"]]);

  await shipNow("fine");
  const older = await ship(setText(name, "worse"));
  await ship((clone) => clone.edit(`bundles/${name}/bundle.yaml`, "default: a", "default: c"));
  close();
  const advice = await revert(older.commit);
  expect(advice).toMatch(/no rollback: .*at the earliest/);
  host.merge(host.open(asAdvised(advice, "version")));
  await apply();
  await untilTexts(name, "fine a", "fine b");

  // The rollback has taken back the new default too, so a person must say that it may return.
  const refusal = (await host.check(host.open(setText(name, "best")))).text;
  expect(refusal.match(/(?<=--accept )[\w:.]+/g)).toEqual(["reverted:1.4.8"]);
  host.merge(host.open((clone) => clone.edit(source, "reverted:1.4.3", "reverted:1.4.8")));
  await shipNow("best");

  // The floor of this version leaves only the emergency lane.
  const last = await ship((clone) => [
    setText(name, "worst")(clone),
    clone.edit(`bundles/${name}/bundle.yaml`, "floor: 1.4.2", "floor: this"),
  ]);
  close();
  host.merge(host.open(asAdvised(await revert(last.commit), "lane")));
  for (const person of ["bob", "eve"]) {
    const create = ["token", "create", "--config", join(stage.dir, "hub.yaml"), "--name", person, "--role", "approver"];
    const { stdout } = await promisify(execFile)(process.execPath, [join(AGENT, "../skerry-hub.js"), ...create]);
    const laptop = Object.assign(host.clone(), { env: { SKERRY_TOKEN: stdout.trim() } });
    await waitFor(() => succeed(laptop, "rollout", "approve", name, "--reason", "urgent"), SLOWLY);
  }
  await untilTexts(name, "best c", "best b");
});

test("the plan of a revert shows what the sites get that have skipped the version", LONG, async () => {
  const name = "team-skip";
  await ship((clone) => addApplication(clone, name, "first"));
  closeWindow(name);
  host.merge(host.open(setText(name, "skipped")));
  await apply();
  await waitFor(async () => expect(await lastRun(name)).toMatchObject({ version: "1.4.3" }), SLOWLY);
  const bad = host.merge(host.open(setText(name, "bad")));
  await apply();
  openWindow(name);
  await untilTexts(name, "bad", "bad");
  await waitFor(async () => expect(await lastRun(name)).toMatchObject({ phase: "completed" }), SLOWLY);

  const branch = host.revert(bad);
  const plan = async () => (await host.check(branch)).text;
  expect(await plan()).toContain("rolling back to 1.4.3 at once");
  await succeed(host.clone(), "fleet", "pause", "--reason", "stock-taking");
  expect(await plan()).toMatch(/1.4.2 comes back at once.*of which 2 will get 1.4.3 through the run.*person/s);
  await succeed(host.clone(), "fleet", "resume", "--reason", "counted");
  closeWindow(name);
  const text = await plan();
  expect(text).toMatch(/some sites run another version first.*s-1, s-2, 1.4.2 comes back.*"skipped" -> "first"/s);
  expect(text).toMatch(/of which 2 will get 1.4.3 through the run.*at the earliest/);
  host.merge(branch);
  await apply();
  await untilTexts(name, "first", "first");
  openWindow(name);
  await untilTexts(name, "skipped", "skipped");
});

test("after a reverted promotion, the scheduled job is green while staging keeps the version", LONG, async () => {
  const name = "team-promo";
  await ship((clone) => {
    addApplication(clone, name, "good", `rollouts: [${name}-staging]\n`);
    clone.write(`rollouts/${name}-staging.yaml`, rolloutYaml(name, "env: staging"));
    clone.write(`rollouts/${name}.yaml`, rolloutYaml(name, "env: prod"));
  });
  await ship(setText(name, "bad"));
  const promotion = await ship((clone) => clone.edit(`rollouts/${name}.yaml`, "1.4.2", "1.4.3"));
  const revert = host.revert(promotion.commit);
  expect((await host.check(revert)).text).toMatch(/-staging.yaml keep 1.4.3, which has the reverted change: s-1\./);
  host.merge(revert);
  await untilTexts(name, "bad", "good");
  expect(await scheduledJob()).toEqual({ code: 0, text: expect.stringContaining("1.4.3, which is stopped") });

  // Once staging has left the version that its file names, a person must act.
  await succeed(host.clone(), "rollout", "revert", `${name}-staging`, "--reason", "it is bad here too");
  await untilTexts(name, "good", "good");
  await waitFor(async () => {
    expect(await scheduledJob()).toEqual({ code: 3, text: expect.stringMatching(/waiting: at s-1, .*is stopped/) });
  }, SLOWLY);
  await ship(setText(name, "fixed"));
});

const SEED = Number(process.env["SKERRY_SEED"] ?? 1);

function shuffled(cards: string, random: () => number): string[] {
  return cards
    .split(" ")
    .map((card) => ({ card, at: random() }))
    .toSorted((a, b) => a.at - b.at)
    .map(({ card }) => card);
}

test.each<[number, string]>([
  [SEED, ""],
  [SEED + 1, " @long"],
])("the scheduled job is red only if a person must bring main to a cluster (seed %i)%s", LONG, async (seed) => {
  const name = `team-job-${seed}`;
  const random = seeded(seed);
  const person = (...args: string[]) => succeed(host.clone(), ...args, "--reason", "a test");
  const select = (sites: string) =>
    host.open((clone) => clone.edit(`rollouts/${name}.yaml`, /sites: .*/, `sites: { ${sites} }`));
  const isOnMain = async () => {
    const word = /text: "(\w+)/.exec(host.clone().read(`bundles/${name}/text.yaml`))?.[1];
    return (await texts(name)).every((text) => text === word);
  };
  const asAdvisedByJob = (text: string) =>
    person(...(/`skerry ([^`]*) --reason TEXT`/.exec(text)?.[1] ?? "").split(" "));
  /** A trouble begins before or after the merges. Only one that `needsPerson` may be red, and the job names one that `isDecided`. */
  const troubles: Record<
    string,
    { before?(): unknown; after?(): unknown; needsPerson?: true; isDecided?: true; end?(log: string): unknown }
  > = {
    none: {},
    window: { before: () => closeWindow(name), end: () => openWindow(name) },
    hold: { before: () => person("site", "hold", "s-2"), end: () => person("site", "release", "s-2") },
    freeze: {
      before: () => person("fleet", "pause", "--until", "12h"),
      end: () => person("fleet", "resume"),
    },
    pause: {
      before: () => person("fleet", "pause"),
      isDecided: true,
      end: (log) => (log === "" ? person("fleet", "resume") : asAdvisedByJob(log)),
    },
    selector: {
      before: async () => {
        const branch = select("env: staging");
        expect((await host.check(branch)).text).toMatch(/no longer selects s-2,.* keep team-job-\d+ 1\.4\.\d/);
        host.merge(branch);
      },
      needsPerson: true,
      end: () => host.merge(select("")),
    },
    pin: {
      after: async () => {
        await ship(setText(name, "pinned"));
        await person("site", "revert", "s-2", name);
        await waitFor(async () => expect(await isOnMain()).toBe(false), SLOWLY);
      },
      isDecided: true,
      end: asAdvisedByJob,
    },
  };
  await ship((clone) => addApplication(clone, name, "first"));
  const merges: string[] = [];
  const log: string[] = [];
  for (const kind of shuffled(Object.keys(troubles).join(" "), random)) {
    const { before, after, needsPerson, isDecided, end } = troubles[kind] ?? {};
    await before?.();
    for (let left = 1 + Math.floor(random() * 2); left > 0; left--) {
      const reverted = random() < 0.4 ? merges.pop() : undefined;
      const isJobLost = random() < 0.3;
      log.push(`${kind}: ${reverted ? "revert" : "merge"}${isJobLost ? " without its job" : ""}`);
      if (reverted) host.merge(host.revert(reverted));
      else merges.push(host.merge(host.open(setText(name, `word${log.length}`))));
      if (!isJobLost) await apply();
    }
    await after?.();
    // The older merges can no longer be reverted without a conflict.
    if (after) merges.length = 0;
    const expectGreen = async () => expect(await scheduledJob(), log.join("; ")).toMatchObject({ code: 0 });
    let advice = "";
    if (needsPerson)
      await waitFor(async () => {
        const { code, text } = await scheduledJob();
        advice = code === 3 ? text : "";
        // A site that no file selects needs a person even while it has the right text.
        expect([code, await isOnMain()], log.join("; ")).toBeOneOf([
          [0, true],
          [3, false],
          [3, true],
        ]);
      }, SLOWLY);
    else for (const _ of ["releases", "compares"]) await expectGreen();
    if (isDecided)
      await waitFor(async () => {
        const { code, text } = await scheduledJob();
        advice = /^warning: at .*/m.exec(text)?.[0] ?? "";
        expect([code, advice === ""], log.join("; ")).toEqual([0, await isOnMain()]);
      }, SLOWLY);
    await end?.(advice);
    await waitFor(async () => expect(await isOnMain(), log.join("; ")).toBe(true), SLOWLY);
    await waitFor(expectGreen, SLOWLY);
    await waitFor(async () => expect(await lastRun(name)).toMatchObject({ phase: "completed" }), SLOWLY);
    await expectGreen();
  }
});

test.each<[number, string]>([
  [SEED, ""],
  [SEED + 1, " @long"],
])("after merges, reverts and broken jobs, the clusters hold what main says (seed %i)%s", LONG, async (seed) => {
  const name = `team-${seed}`;
  const file = `bundles/${name}/text.yaml`;
  const random = seeded(seed);
  const pick = (count: number): number => Math.floor(random() * count);
  const variables = "variables: { VALUE: { default: none }, MARK: { label: mark, default: none } }\n";
  host.merge(host.open((clone) => addApplication(clone, name, `first \${VALUE} \${MARK}`, variables)));
  await apply();
  const merges: string[] = [];
  const log: string[] = [];
  const change = (word: string): string =>
    host.open((clone) =>
      pick(3) > 0 ? clone.edit(file, /text: "\w+/, `text: "${word}`) : setValue(clone, `s-${pick(2) + 1}`, name, word),
    );
  const run = (job: Clone) => job.skerry("apply", ...keys("pos", "site"));
  const people: Record<string, () => unknown> = {
    merge: () => merges.push(host.merge(change(`merged${log.length}`))),
    revert: () => merges.length > 0 && host.merge(host.revert(merges.pop() ?? "")),
    close: () => host.check(change("unmerged")),
    closeSigned: () =>
      succeed(
        keyHolder(),
        "site",
        "label",
        "s-1",
        "mark=unmerged",
        "--branch",
        "mark",
        "--no-publish",
        ...keys("site"),
      ),
  };
  const jobs: Record<string, (late: Clone) => unknown> = {
    once: () => apply(),
    twice: () => Promise.all([run(host.job()), run(host.job())]),
    late: run,
    cancelled: () => {
      let pushes = pick(4);
      const journal = (effect: string): void => {
        if (effect === "publish.push" && pushes-- <= 0) throw new Error("the job is cancelled");
      };
      return run(Object.assign(host.job(), { journal }));
    },
  };
  const dealt = (cards: string): string[] => shuffled(cards, random);
  const kinds = dealt("once once twice twice late cancelled cancelled cancelled");
  for (const action of ["merge", ...dealt("merge merge merge revert revert close closeSigned")]) {
    const [late, kind = ""] = [host.job(), kinds.pop()];
    log.push(`${action}, ${kind}`);
    await people[action]?.();
    await jobs[kind]?.(late);
    expect((await texts(name)).join(), log.join("; ")).not.toContain("unmerged");
  }
  await apply();
  const refs = host.origin.git("for-each-ref");
  await apply();
  expect(host.origin.git("for-each-ref")).toBe(refs);
  // A cluster gets only what these branches have ever had.
  expect(host.origin.git("log", "--patch", "--text", "--branches=bundles/*", "--branches=sites-*")).not.toContain(
    "unmerged",
  );
  const main = host.clone();
  const word = /text: "(\w+)/.exec(main.read(file))?.[1];
  await waitFor(async () => {
    for (const [index, text] of (await texts(name)).entries()) {
      const site = `s-${index + 1}`;
      const value = parseDocument(main.read(`sites/${site}.yaml`)).getIn(["values", name, "VALUE"]) ?? "none";
      expect(text?.split(" ")[0], log.join("; ")).toBe(word);
      if (text !== `${word} ${value} none`)
        expect((await main.skerry("plan")).text, log.join("; ")).toMatch(
          new RegExp(`(values for ${name} wait at [^.]*|${name} has new values.*)${site}`),
        );
    }
  }, SLOWLY);
});

test("a watch fails if the completed run had other content under the same version", LONG, async () => {
  host.merge(host.open((clone) => addApplication(clone, "team-lost", "first")));
  const watch = ["release", "team-lost", ...keys("pos"), "--watch", "--timeout", "3m"];
  await succeed(host.job(), ...watch);
  host.origin.git("branch", "-D", "bundles/team-lost");
  host.merge(host.open((clone) => clone.edit("bundles/team-lost/text.yaml", "first", "second")));
  // A colleague signs the old number again by hand.
  const colleague = host.job();
  await succeed(colleague, "bundle", "build", "bundles/team-lost");
  await succeed(colleague, "bundle", "sign", "team-lost@1.4.2", ...keys("pos"));
  await succeed(colleague, "bundle", "publish", "team-lost@1.4.2");
  expect(await host.job().skerry(...watch)).toEqual({ code: 1, text: expect.stringContaining("other content") });
  expect(await texts("team-lost")).toEqual(["first", "first"]);
});
