import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { watchRollout } from "../../cli/commands/rollout/status.ts";
import type { CliContext } from "../../cli/context.ts";
import { runSkerry } from "../../cli/program.ts";
import { deliveryMetrics } from "../../hub/features/metrics/delivery-metrics.ts";
import { type Api } from "../../hub/http/server.ts";
import type { RolloutFile } from "../../hub/repository/repository-state.ts";
import type { Phase } from "../../hub/rollout/model/run.ts";
import type { SeenRollout } from "../../hub/rollout/model/seen-rollout.ts";
import { AppError } from "../../shared/errors.ts";
import { rollingHub, type ScriptedHub } from "../hub/http/hub.ts";
import { startApi } from "../hub/http/start-api.ts";
import { failures, held } from "../hub/rollout/outlook.ts";
import { memberOf, targetOf } from "../hub/rollout/samples.ts";
import { NOW, runOf, seen, siteOf } from "../hub/views/sample.ts";
import { BY_ADA, ShopLab, SOAKING } from "../hub/views/shop-lab.ts";
import { waitUntil } from "../support/wait.ts";

const TOKEN = "a-long-random-word";
let folder: string;
let hub: ScriptedHub;
let api: Api;

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), "skerry-cli-"));
  writeFileSync(join(folder, "token"), `${TOKEN}\n`);
  hub = rollingHub();
  hub.show({ rollouts: [{ name: "pos", commit: "c1", sha256: "h", version: "1.2.0", refused: null }] });
  api = await startApi(hub, { token: TOKEN });
});
afterEach(async () => {
  await api.stop();
  rmSync(folder, { recursive: true });
});

function skerry(...args: string[]) {
  return skerryOf("rollout", ...args);
}

async function skerryOf(...args: string[]) {
  const [out, err]: [string[], string[]] = [[], []];
  const env = { SKERRY_HUB: api.url };
  const environment = {
    folder,
    now: 0,
    env,
    print: (text: string) => out.push(text),
    printError: (text: string) => err.push(text),
  };
  return { code: await runSkerry(args, environment), out, err };
}

function become(phase: Phase): void {
  const [one] = hub.read().runs;
  if (one === undefined) throw new Error("no run");
  hub.show({ runs: [seen({ ...one.run, phase })] });
}

test("ls lists rollouts with the status of their latest run", async () => {
  expect(await skerry("ls")).toEqual({
    code: 0,
    err: [],
    out: [
      "NAME  VERSION  RUN    PHASE    STABLE  CANDIDATE  STATUS",
      'pos   1.2.0    pos-2  rolling  -       -          In wave "lab", 0 of 1 sites are updated and healthy. The run waits for s-1 (applying).',
    ],
  });
  const { out } = await skerry("ls", "-o", "json");
  expect(JSON.parse(out.join("\n"))).toMatchObject([{ name: "pos", run: { id: "pos-2", phase: "rolling" } }]);
});

test("status shows the run, and the exit code tells its progress", async () => {
  const rolling = await skerry("status", "pos");
  expect([rolling.code, ...rolling.out.slice(0, 2)]).toEqual([
    3,
    "pos-2 pos 1.2.0 rolling: 0 of 1 sites are updated.",
    'In wave "lab", 0 of 1 sites are updated and healthy. The run waits for s-1 (applying).',
  ]);
  expect(rolling.out.at(-1)).toBe("allowed verbs: pause, promote, skip, revert, abort");
  become({ kind: "completed", at: NOW });
  expect((await skerry("status", "pos", "--run", "pos-2")).code).toBe(0);
  become({ kind: "aborted", who: "ann", reason: "no", at: NOW });
  const aborted = await skerry("status", "pos");
  expect(aborted.code).toBe(1);
  expect(aborted.out).toContainEqual(expect.stringMatching(/^lab +stopped /));
});

test("status shows the dry-run results, and the effect of a revert", async () => {
  const [one] = hub.read().runs;
  if (one === undefined) throw new Error("no run");
  const hash = "9".repeat(32);
  const rows = [
    { code: "policy" as const, diff: null, sites: 1, first: ["s-3"] },
    { code: null, diff: hash, sites: 7, first: ["s-1", "s-2"] },
  ];
  hub.show({ runs: [{ ...one, preview: { rows, more: 2, sites: 8 } }] });
  expect((await skerry("status", "pos")).out).toContain("  no site has sent them to the hub yet");
  const fields = [{ path: "/spec/replicas", from: "2", to: "3" }];
  const objects = [{ object: "apps/v1 Deployment shop/till", action: "change" as const, fields }];
  hub.diffs.set(`pos-2 ${hash}`, { objects, unchanged: 4 });
  hub.rollback = {
    sites: 3,
    left: [
      { site: "s-2", code: "floor", why: "a phase without return is through there" },
      ...["s-5", "s-6", "s-7", "s-8"].map(
        (site) => ({ site, code: "not-found", why: "it did not run pos before" }) as const,
      ),
    ],
    jobs: [{ job: "shop/migrate of 1.2.0: complete", sites: 2 }],
  };
  const { out } = await skerry("status", "pos");
  const from = out.findIndex((each) => each.startsWith("dry run"));
  expect(out.slice(from)).toEqual([
    expect.stringMatching(/^dry run: 8 of \d+ sites$/),
    `SITES  RESULT             DIFF                              NAMES`,
    `1      not ready: policy  -                                 s-3`,
    `7      ready              ${hash}  s-1 s-2 ...`,
    "and 2 more results, each of fewer sites",
    "",
    "differences at s-1 s-2 ...:",
    "  change apps/v1 Deployment shop/till",
    "    /spec/replicas: 2 -> 3",
    "  unchanged objects: 4",
    "",
    "if you revert this run: 3 sites would roll back.",
    "revert leaves out s-2, because a phase without return is through there",
    "revert leaves out s-5, s-6, s-7 and 1 more, each because it did not run pos before",
    "revert does not undo Job shop/migrate of 1.2.0: complete (sites: 2)",
    "",
    "allowed verbs: pause, promote, skip, revert, abort",
  ]);
  const { out: json } = await skerry("status", "pos", "-o", "json");
  expect(JSON.parse(json.join("\n"))).toMatchObject({ id: "pos-2", return: { sites: 3, jobs: [{ sites: 2 }] } });
});

test("plan without --fleet asks the hub, and shows dry-run results of the same version", async () => {
  const [one] = hub.read().runs;
  if (one === undefined) throw new Error("no run");
  const rows = [{ code: null, diff: null, sites: 1, first: ["s-1"] }];
  hub.show({ members: [memberOf("s-1")], runs: [{ ...one, preview: { rows, more: 0, sites: 1 } }] });
  const file = (version: string) => `kind: Rollout/v1\nbundle: pos\nversion: ${version}\nsites: {}\nwaves: []\n`;
  writeFileSync(join(folder, "pos.yaml"), file(one.run.target.version));
  const { code, out, err } = await skerry("plan", "pos.yaml");
  expect(err).toEqual([]);
  expect([code, out[0]]).toEqual([0, expect.stringMatching(/^pos 1\.2\.0: sites: \d+, waves: 1,/)]);
  expect(out.slice(-2)).toEqual(["SITES  RESULT  DIFF  NAMES", "1      ready   -     s-1"]);
  writeFileSync(join(folder, "pos.yaml"), file("9.9.9"));
  expect((await skerry("plan", "pos.yaml")).out.join("\n")).not.toContain("dry run");
});

test("watch prints each new status until the run ends or the time is over", async () => {
  expect((await skerry("watch", "pos", "--for", "1s")).code).toBe(3);
  const watching = await startWatch();
  become({ kind: "completed", at: NOW });
  const { code, out } = await watching.end;
  expect([code, out.length, out.at(-1)]).toEqual([0, 2, "pos-2 pos 1.2.0 completed: 1 of 1 sites is updated."]);
});

test("a failed watch ends with the site's own cause, which arrives after the pause", async () => {
  const watching = await startWatch();
  const failed = [{ site: "s-1", outcome: "reverted", code: "unhealthy" } as const];
  const because = failures(failed);
  const run = runOf({ "s-1": [0, "failed"] }, { phase: { kind: "paused", because, since: NOW } });
  const member = siteOf("s-1");
  hub.show({ members: [member], runs: [seen(run, held(because))] });
  const before = hub.reads;
  await waitUntil(() => hub.reads > before);
  const refusals = [{ bundle: "pos", digest: targetOf(2).digest.slice(0, 32), words: 'secret "terminal" not found' }];
  hub.show({ members: [{ ...member, site: { ...member.site, refusals } }] });
  const { code, out } = await watching.end;
  expect(code).toBe(1);
  expect(out.join("\n")).toMatch(/\ns-1: secret "terminal" not found \(code unhealthy\)\n.*skerry revert pos/);
});

const [OLD, OURS, NEXT] = ["0", "a", "b"].map((digit) => digit.repeat(40)) as [string, string, string];

/**
 * Sets what the hub has read: the commits of main, and the rollout file with its last commit and
 * version.
 */
function setRead(
  mainCommits: readonly string[],
  commit: string,
  version: string,
  refusal: Partial<SeenRollout> = {},
): void {
  const file = { commit, author: null, sha256: "h", move: null, kind: "refused", error: new AppError("schema", "") };
  hub.show({
    mainCommits: mainCommits.map((id) => ({ id })),
    rolloutFiles: new Map([["pos", file as RolloutFile]]),
    rollouts: [{ name: "pos", commit, sha256: "h", version, refused: null, ...refusal }],
  });
}

/** Adds the next run of the rollout. */
function addRun(version: string, phase: Phase): void {
  const [one] = hub.read().runs;
  if (one === undefined) throw new Error("no run");
  const run = { ...one.run, id: "pos-3", phase, target: { ...one.run.target, version } };
  hub.show({ runs: [...hub.read().runs, seen(run)] });
}

/** Starts `watch`, and waits for its first request. */
async function startWatch(...pushed: string[]): Promise<{ end: ReturnType<typeof skerry> }> {
  const before = hub.reads;
  const end = skerry("watch", "pos", ...pushed);
  await waitUntil(() => hub.reads > before);
  return { end };
}

test.each([
  ["--commit", OURS.slice(0, 9), "the hub has not read commit aaaaaaaaa yet"],
  ["--version", "1.3.0", "waiting for the hub to read version 1.3.0 in rollouts/pos.yaml; it still has 1.2.0"],
])("watch %s waits until the hub has read what was pushed", async (flag, what, waits) => {
  become({ kind: "completed", at: NOW });
  setRead([OLD], OLD, "1.2.0");
  expect(await skerry("status", "pos", flag, what)).toEqual({ code: 3, out: [waits], err: [] });
  const watching = await startWatch(flag, what);
  addRun("1.3.0", { kind: "completed", at: NOW });
  setRead([OURS, OLD], OURS, "1.3.0");
  const { code, out } = await watching.end;
  expect([code, out]).toEqual([0, [waits, "pos-3 pos 1.3.0 completed: 1 of 1 sites is updated."]]);
});

test.each([[["--version", "1.3.0"]], [[]]])(
  "watch %j waits with the hub for a version that is published later",
  async (flags) => {
    become({ kind: "completed", at: NOW });
    const waits = "not-found: bundle pos has no version 1.3.0 yet; the rollout waits for it (rollouts/pos.yaml:3)";
    setRead([OURS, OLD], OURS, "1.3.0", { refused: waits, waitsFor: "version" });
    expect(await skerry("watch", "pos", ...flags, "--for", "1s")).toEqual({ code: 3, out: [waits], err: [] });
  },
);

test("watch fails if the hub refuses what was pushed, or a later commit replaces it", async () => {
  become({ kind: "completed", at: NOW });
  const fault = 'schema: unknown key "soack" (rollouts/pos.yaml:6)';
  setRead([OURS, OLD], OURS, "1.3.0", { refused: fault });
  for (const pushed of [
    ["--commit", OURS],
    ["--version", "1.3.0"],
  ])
    expect(await skerry("watch", "pos", ...pushed)).toEqual({
      code: 1,
      out: [],
      err: [`not-found: no run starts: ${fault}`],
    });
  setRead([NEXT, OURS, OLD], NEXT, "1.4.0");
  expect((await skerry("watch", "pos", "--commit", OURS)).err[0]).toBe(
    `busy: a later commit changed rollouts/pos.yaml (${OURS}); run \`skerry rollout status pos\` to see the current run`,
  );
  setRead([OLD], OLD, "1.2.0");
  const watching = await startWatch("--version", "1.3.0");
  addRun("1.3.0", { kind: "superseded", by: "pos-4", at: NOW });
  setRead([NEXT, OURS, OLD], NEXT, "1.4.0");
  expect((await watching.end).code).toBe(1);
});

test("watch does not succeed with the last run if the file has changed and starts none", async () => {
  become({ kind: "completed", at: NOW });
  setRead([OURS, OLD], OURS, "1.3.0", { refused: 'schema: unknown key "soack"' });
  expect(await skerry("watch", "pos")).toMatchObject({ code: 1, err: [expect.stringContaining("no run starts")] });
});

test("the watch of a release takes a run of the same version only after the hub has read the push", async () => {
  const printed: string[] = [];
  const print = (line: string) => void printed.push(line);
  const progress = { during: (_: string, work: () => unknown) => work() };
  const context = {
    folder,
    progress,
    now: 0,
    env: { SKERRY_HUB: api.url },
    repo: () => folder,
    print,
    setExitCode: () => {},
  };
  const watch = () => watchRollout(context as unknown as CliContext, "pos", { version: "1.2.0", pushed: OURS, for: 1 });
  become({ kind: "completed", at: NOW });
  setRead([OLD], OLD, "1.2.0");
  expect([await watch(), printed]).toEqual([3, ["the hub has not read commit aaaaaaaaa yet"]]);
  setRead([OURS, OLD], OLD, "1.2.0");
  expect(await watch()).toBe(0);
});

test("for a commit that did not change the rollout, the latest run counts", async () => {
  setRead([OURS, OLD], OLD, "1.2.0");
  expect((await skerry("status", "pos", "--commit", OURS)).code).toBe(3);
  become({ kind: "completed", at: NOW });
  expect((await skerry("watch", "pos", "--commit", OURS)).code).toBe(0);
});

test("a verb uses the name of the token, and prints the changed run", async () => {
  const options = ["--reason", "stock-taking", "--token-file", "token", "--who", "ann"];
  const { code, out, err } = await skerry("pause", "pos", "--wave", "lab", ...options);
  expect([code, err, out]).toEqual([0, [], ["pos-2 pos 1.2.0 paused by ann (by the hub's token): stock-taking."]]);
  expect(hub.acts).toMatchObject([
    { run: "pos-2", verb: "pause", who: "ann (by the hub's token)", reason: "stock-taking", wave: "lab" },
  ]);
  const refused = await skerry("retry", "pos", "--reason", "more", "--token-file", "token", "--who", "bob");
  expect([refused.code, refused.err.join("\n")]).toEqual([1, expect.stringMatching(/^busy: .*has been paused since /)]);
});

test("start creates a new run of the same version", async () => {
  become({ kind: "completed", at: NOW });
  const { code, out } = await skerry(
    "start",
    "pos",
    "--reason",
    "new records",
    "--token-file",
    "token",
    "--who",
    "ann",
  );
  expect([code, out[0]]).toEqual([0, expect.stringMatching(/^pos-20 pos 1\.2\.0 planned: /)]);
});

test.each<[string[], number, RegExp]>([
  [["pause", "pos"], 2, /--reason/],
  [["skip", "pos", "--reason", "x", "--token-file", "token"], 2, /--site/],
  [["pause", "pos", "--reason", "x"], 2, /^usage: you are not signed in; run `skerry login`, or set SKERRY_TOKEN_FILE/],
  [["pause", "pos", "--reason", "x", "--token-file", "none"], 1, /^not-found: the file does not exist \(.*none\)/],
  [
    ["pause", "kiosk", "--reason", "x", "--token-file", "token"],
    1,
    /^not-found: the hub has no rollout kiosk; rollouts of this hub: pos/,
  ],
  [["status", "pos", "--run", "pos-9"], 1, /^not-found: pos has no run pos-9/],
  [["status", "pos", "-o", "xml"], 2, /-o, --output <format>.*xml.*json/],
  [["watch", "pos", "--commit", "main"], 2, /^usage: --commit main is not a commit/],
  [
    ["watch", "pos", "--version", "1.0.0", "--run", "pos-1"],
    2,
    /--run <id>.* cannot be used with .*--version <version>/,
  ],
  [["watch", "pos", "--for", "10ms"], 2, /^usage: 10ms is not a duration/],
  [["watch", "pos", "--for", "soon"], 2, /^usage: soon is not a duration/],
])("%j exits %i", async (args, code, words) => {
  const result = await skerry(...args);
  expect([result.code, result.err.join("\n")]).toEqual([code, expect.stringMatching(words)]);
});

test("--hub must be an HTTP address, and the error does not repeat its password", async () => {
  const { host } = new URL(api.url);
  for (const address of [host, `ssh://ann:pw@${host}`]) {
    const { code, err } = await skerry("ls", "--hub", address);
    expect([code, err]).toEqual([
      2,
      [expect.stringMatching(/^usage: --hub is not an HTTP address; set --hub (?!.*pw)/)],
    ]);
  }
});

test("an unreachable hub is named with its address", async () => {
  const server = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
  await once(server, "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const { code, err } = await skerry("ls", "--hub", url);
  server.close();
  expect([code, err]).toEqual([1, [expect.stringMatching(/^unreachable: cannot reach the hub: /)]]);
  expect(err[0]).toContain(`(${url})`);
});

test("site sync, retry and redeploy print the answer of the hub", async () => {
  hub.show({ members: [memberOf("s-1")] });
  const options = ["--reason", "new disk", "--who", "ann", "--token-file", "token"];
  expect(await skerryOf("site", "sync", "s-1", ...options)).toEqual({ code: 0, err: [], out: ["s-1: sync is done"] });
  const { out } = await skerryOf("site", "redeploy", "s-1", "-o", "json", ...options);
  expect(JSON.parse(out.join("\n"))).toEqual({ site: "s-1", verb: "redeploy", words: "s-1: redeploy is done" });
  const who = "ann (by the hub's token)";
  expect(hub.siteActs).toMatchObject([{ verb: "sync" }, { site: "s-1", verb: "redeploy", who, reason: "new disk" }]);
  const { code, err } = await skerryOf("site", "retry", "s-1", ...options);
  expect([code, err[0]]).toEqual([1, expect.stringContaining("nothing to retry at s-1: no assigned version failed")]);
  expect((await skerryOf("site", "retry", "s-1")).code).toBe(2);
});

test("the hub refuses an unknown token", async () => {
  writeFileSync(join(folder, "other"), "another-long-random-word");
  const { code, err } = await skerry("pause", "pos", "--reason", "x", "--token-file", "other");
  expect([code, err[0]]).toEqual([
    1,
    expect.stringMatching(/^sender: the request carries no token that this hub knows; /),
  ]);
});

test("the commands name the stable version, the candidate, and a site that is behind", async () => {
  const lab = await ShopLab.running();
  await lab.disconnect("s-4");
  await lab.release("1.1.0");
  await lab.release("1.2.0", SOAKING);
  await lab.ask("abort", "pos-3");
  hub.show(lab.hub.read());
  const printed = async (command: string): Promise<string> => (await skerryOf(...command.split(" "))).out.join("\n");
  const message = "runs pos 1.0.0 instead of 1.1.0, because it waits for the candidate 1.2.0, which is stopped";
  expect(await printed("fleet status")).toContain(`1 site is behind in rollout pos\n    s-4: ${message}`);
  expect(JSON.parse(await printed("fleet status -o json"))).toMatchObject({
    behind: [{ reason: "aborted", sites: ["s-4"] }],
    rollouts: [{ stable: { version: "1.1.0" }, candidate: { version: "1.2.0" }, behind: 1 }],
  });
  expect(await printed("site ls")).toContain(message);
  expect(await printed("site show s-4")).toMatch(new RegExp(`to do +Release a fix[^]*status +${message}`));
  expect(await printed("rollout ls")).toMatch(/STABLE +CANDIDATE.*\n.* aborted +1\.1\.0 +1\.2\.0 /);
  expect(await printed("rollout status pos")).toContain("stable 1.1.0, candidate 1.2.0 (stopped), 1 site behind");
});

test("a run with new site records does not pass for the stopped version of the file", async () => {
  const lab = await ShopLab.running();
  await lab.release("1.1.0");
  await lab.ask("revert", "pos-2");
  const delivery = deliveryMetrics(lab.hub.read());
  await lab.hub.act({ run: "pos-2", verb: "start", recordsOnly: true, ...BY_ADA });
  await lab.pass(8);
  const snapshot = lab.hub.read();
  hub.show({ ...snapshot, mainCommits: snapshot.mainCommits.map((commit) => ({ ...commit, id: "c".repeat(40) })) });
  expect((await skerry("ls")).out[1]).toMatch(/^pos +new site records +pos-3 +completed /);
  expect(await skerry("watch", "pos")).toMatchObject({ code: 0, out: [expect.stringContaining("new site records")] });
  for (const option of ["--version=1.1.0", "--commit=ccccccc"]) {
    const { code, err } = await skerry("watch", "pos", option);
    expect([code, err.join()]).toEqual([1, expect.stringContaining("pos 1.1.0 was stopped")]);
  }
  expect([lab.commitStatus("pos")?.state, deliveryMetrics(snapshot)]).toEqual(["failure", delivery]);
});
