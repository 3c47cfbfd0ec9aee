/**
 * This stage has the real `skerry`, Git, hub and agents, on clusters of the lab. The model does the
 * same beside it, and the test fails as soon as the two disagree.
 */

import { rmSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import type { RolloutList } from "../../../shared/contract/api/fleet.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { shopsByPullRequests } from "../../e2e/pull-request-shops.ts";
import { ask, type Cluster } from "../../lab/demo/cluster.ts";
import type { Undo } from "../../lab/demo/undo.ts";
import type { Clone } from "../../lab/git/pull-requests.ts";
import { waitFor } from "../../support/wait.ts";
import { type Layout, ModelStage, rolloutOfSite, seenRollout } from "./model-stage.ts";
import { type Conditions, firstEdit } from "./pipeline.ts";
import type { Edit } from "./repository.ts";
import { type Command, isRefused, marksIn, namesToAccept, type Scene, type Stage, stepsIn } from "./stage.ts";

const SLOWLY = { everyMs: 1000 };
const REASON = ["--reason", "a test"];
/** A site keeps a claim that its version has dropped, so the mounts say which claim counts. */
const KINDS = ["apis/apps/v1/deployments", "apis/batch/v1/jobs", "api/v1/services", "api/v1/configmaps"];

type Shops = Awaited<ReturnType<typeof shopsByPullRequests>>;

export async function realStage(undo: Undo, layout: Layout): Promise<Stage> {
  const stage = new RealStage(await shopsByPullRequests(undo, layout.sites), layout);
  await stage.install();
  return stage;
}

class RealStage implements Stage {
  readonly #shops: Shops;
  readonly #layout: Layout;
  readonly #model: ModelStage;

  constructor(shops: Shops, layout: Layout) {
    this.#shops = shops;
    this.#layout = layout;
    this.#model = new ModelStage(layout);
  }

  /** The model begins with a first version that has completed. */
  async install(): Promise<void> {
    this.#push([firstEdit(this.#layout.shape)]);
    const { code, text } = await this.#shops.host.job().skerry("apply", ...this.#key());
    expect(code, text).toBe(0);
    await waitFor(async () => {
      const { runs } = await this.#rollouts();
      for (const { rollout, step } of runs) if (step === "soaking") await this.#command({ verb: "promote", rollout });
      expect(runs.map(({ phase }) => phase)).toEqual(Object.keys(this.#layout.shape).map(() => "completed"));
    }, SLOWLY);
  }

  read(path: string): string | undefined {
    const { origin } = this.#shops.host;
    return origin.git("ls-tree", "main", path) === "" ? undefined : `${origin.git("show", `main:${path}`)}\n`;
  }

  async plan(edits: readonly Edit[], conditions: Conditions): Promise<string> {
    const clone = under(conditions, this.#shops.host.clone());
    commit(clone, edits);
    const { text } = await clone.skerry("plan", "--base", "origin/main");
    const ofModel = await this.#model.plan(edits, conditions);
    expect(decisionsIn(text), text).toEqual(decisionsIn(ofModel));
    return text;
  }

  async merge(edits: readonly Edit[]): Promise<void> {
    this.#push(edits);
    await this.#model.merge(edits);
  }

  /** A job that may not push to `main` ends where a cancelled one does. */
  async apply(conditions: Conditions): Promise<string> {
    const { host } = this.#shops;
    const clone = under(conditions, conditions.isCancelled === true ? host.clone() : host.job());
    const { text } = await clone.skerry("apply", ...this.#key());
    const ofModel = await this.#model.apply(conditions);
    if (conditions.isCancelled !== true) expect(decisionsIn(text), text).toEqual(decisionsIn(ofModel));
    await this.settle();
    return text;
  }

  async release(files: Edit["files"], conditions: Conditions): Promise<string> {
    const clone = under(conditions, this.#shops.host.job());
    write(clone, files);
    const { code, text } = await clone.skerry("release", "pos", ...this.#key());
    const ofModel = await this.#model.release(files, conditions);
    expect([code !== 0, namesToAccept(text)], text).toEqual([isRefused(ofModel), namesToAccept(ofModel)]);
    return text;
  }

  async command(command: Command): Promise<boolean> {
    const { code, text } = await this.#command(command);
    // The hub has taken a revert although it fails, because no site has a version to return to.
    const isTaken = code === 0 || text.includes("The revert is incomplete");
    expect(isTaken, text).toBe(await this.#model.command(command));
    return isTaken;
  }

  /** The model says what to wait for. */
  async settle(): Promise<void> {
    await this.#model.settle();
    const scene = comparable(await this.#model.look());
    const runs = progressIn(this.#model.pipeline.link.answer());
    await waitFor(async () => {
      const list = await this.#rollouts();
      expect(list.commit?.read).toBe(true);
      expect(progressIn(list)).toEqual(runs);
      expect(comparable(await this.look())).toEqual(scene);
    }, SLOWLY);
  }

  async look(): Promise<Scene> {
    const { host, clusters } = this.#shops;
    const { runs } = await this.#rollouts();
    const sites = clusters.map(async (cluster, index) => {
      const rollout = rolloutOfSite(this.#layout, this.#layout.sites[index] ?? "");
      return { id: `s-${index + 1}`, rollout, isOnline: true, ran: [await marksAt(cluster)] };
    });
    return {
      versions: host.origin.git("log", "--format=%s", "bundles/pos", "--").split("\n"),
      rollouts: Object.keys(this.#layout.shape).map((name) => {
        const { version = "", phase = "", isEmergency = false } = runs.find(({ rollout }) => rollout === name) ?? {};
        return seenRollout(this, name, { version, phase, isEmergency });
      }),
      sites: await Promise.all(sites),
    };
  }

  async #command(command: Command) {
    const clone = this.#shops.host.clone();
    if (command.verb === "revert") return await clone.skerry("revert", "pos", ...REASON);
    const { verb, rollout } = command;
    const run = (await this.#rollouts()).runs.find((each) => each.rollout === rollout);
    const wave = verb === "promote" ? ["--wave", run?.wave ?? "first"] : [];
    return await clone.skerry("rollout", verb, rollout, ...wave, ...REASON);
  }

  async #rollouts(): Promise<RolloutList> {
    const { stage, host } = this.#shops;
    return (await stage.get(`/api/v1/rollouts?last=1&commit=${host.origin.git("rev-parse", "main")}`)) as RolloutList;
  }

  #push(edits: readonly Edit[]): void {
    const clone = this.#shops.host.job();
    commit(clone, edits);
    clone.git("push", "--quiet", "origin", "main");
  }

  #key(): string[] {
    return ["--key", join(this.#shops.stage.fleet.keys, "pos")];
  }
}

function under({ isHubSilent }: Conditions, clone: Clone): Clone {
  if (isHubSilent === true) clone.env = { SKERRY_TOKEN: "a-token-that-the-hub-does-not-know" };
  return clone;
}

function write(clone: Clone, files: Edit["files"]): void {
  for (const [path, text] of files) {
    if (text === null) rmSync(join(clone.folder, path));
    else clone.write(path, text);
  }
}

function commit(clone: Clone, edits: readonly Edit[]): void {
  for (const { message, files } of edits) {
    write(clone, files);
    clone.git("add", "--all");
    if (clone.git("status", "--porcelain") !== "") clone.git("commit", "--quiet", "-m", message);
  }
}

async function marksAt(cluster: Cluster): Promise<string[]> {
  const lists = await Promise.all(KINDS.map((kind) => ask(cluster, "GET", `/${kind}`)));
  const objects = lists.flatMap(({ body }) => body["items"] as KubeObject[]);
  const ofShop = objects.filter(({ metadata }) => metadata.namespace === "shop");
  return marksIn(JSON.stringify(ofShop.map((object) => [object.metadata.name, object["spec"], object["data"]])));
}

function decisionsIn(output: string): object {
  const steps = stepsIn(output).map(({ text: _text, ...step }) => JSON.stringify(step));
  return { steps: steps.toSorted(), isRefused: isRefused(output), names: namesToAccept(output) };
}

/** The hub draws the sites of a wave by their ids, which differ between the two. */
function comparable({ versions, rollouts, sites }: Scene): object {
  return { versions, rollouts, sites: sites.map(({ rollout, ran }) => `${rollout} ${ran.at(-1)}`).toSorted() };
}

function progressIn({
  rollouts,
  runs,
}: {
  rollouts: RolloutList["rollouts"];
  runs: readonly RolloutList["runs"][number][];
}): object {
  const entries = rollouts.map(({ name, course }) => {
    const { id, phase, waves = [] } = runs.find(({ rollout }) => rollout === name) ?? {};
    const outcomes = waves.flatMap(({ sites }) => sites.map(({ outcome }) => outcome)).toSorted();
    return [name, { id, phase, outcomes, state: course?.state, stops: course?.stops }];
  });
  return Object.fromEntries(entries);
}
