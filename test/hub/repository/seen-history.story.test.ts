import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { expect, test } from "vitest";
import { RepositoryReader } from "../../../hub/repository/repository-reader.ts";
import { SeenHistory } from "../../../hub/repository/seen-history.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { noJournal } from "../../../shared/ports.ts";
import { commitFiles } from "../../lab/git/repository.ts";
import { gitLab } from "../../shared/source/git-lab.ts";
import { FakeClock } from "../../support/clock.ts";
import { configMap, filesOfBundle, NOW, signedBundle, signedFiles, signedRoot } from "../../support/fleet.ts";
import { quiet } from "../../support/quiet-log.ts";

const ROOT = signedRoot();

/** Reads a real Git server as the hub does. `restart` keeps only what is on the hub's disk. */
async function openFleet() {
  const { root, repository, source: open } = await gitLab();
  const identity = ["-c", "user.name=Ada", "-c", "user.email=ada@example.com"];
  const git = (...args: string[]) => String(execFileSync("git", ["-C", repository, ...identity, ...args])).trim();
  const [source, clock, events] = [open(), new FakeClock(NOW), [] as string[]];
  const report = async (message: string) => void events.push(message);
  const start = () => ({
    reader: new RepositoryReader({
      source,
      journal: noJournal,
      digest: sha256Hex(ROOT.body),
      roots: [],
      records: new Map(),
    }),
    history: new SeenHistory({ file: join(root, "seen-history.json"), source, report, clock, log: quiet }),
  });
  let hub = start();
  commitFiles(repository, "trust", signedFiles("root/1.json", ROOT), "root 1");
  return {
    repository,
    git,
    clock,
    events,
    restart: () => void (hub = start()),
    push: (text: string) => {
      commitFiles(repository, "main", { "README.md": text }, text);
      return git("rev-parse", "main");
    },
    lost: async () => {
      const state = await hub.reader.poll();
      if (state !== null) await hub.history.follow(state);
      return hub.history.lost().map(({ branch, lacks }) => `${branch} ${lacks}`);
    },
  };
}

test("a force push is noticed, also while the hub is down, until the commit is back or a day has passed", async () => {
  const { git, push, lost, restart, clock, events } = await openFleet();
  const [first, second] = [push("1"), push("2")];
  expect(await lost()).toEqual([]);
  git("update-ref", "refs/heads/main", first);
  restart();
  expect(await lost()).toEqual([`main ${second}`]);
  const other = push("other");
  restart();
  expect(await lost()).toEqual([`main ${second}`]);
  expect(events).toEqual([`the branch main no longer has commit ${second.slice(0, 9)}, which the hub has read there`]);

  // As after `git pull`, the commit is only the second parent.
  git("update-ref", "refs/heads/main", git("commit-tree", "main^{tree}", "-p", other, "-p", second, "-m", "merge"));
  expect(await lost()).toEqual([]);

  git("update-ref", "refs/heads/main", first);
  expect(await lost()).toHaveLength(1);
  clock.advance(86_400_000);
  expect(await lost()).toEqual([]);
});

test("the loss of a bundle's newest version or of a root is noticed, and that of old versions is not", async () => {
  const { repository, git, lost } = await openFleet();
  const publish = (seq: number, anew = false) =>
    commitFiles(repository, "bundles/pos", filesOfBundle(signedBundle({ seq })), `1.${seq - 1}.0`, anew);
  publish(1);
  expect(await lost()).toEqual([]);
  publish(2, true);
  publish(3);
  expect(await lost()).toEqual([]);
  git("update-ref", "refs/heads/bundles/pos", "bundles/pos~1");
  expect(await lost()).toEqual(["bundles/pos 1.2.0"]);
  publish(3);
  commitFiles(repository, "trust", { "README.md": "" }, "empty", true);
  expect(await lost()).toEqual(["trust 1"]);
});

test("a deleted branch is noticed until it is back, even if its version is signed again", async () => {
  const { repository, git, lost, restart } = await openFleet();
  const publish = (greeting: string) =>
    commitFiles(repository, "bundles/pos", filesOfBundle(signedBundle({}, [configMap("till", { greeting })])), "1.0.0");
  const rollout = "kind: Rollout/v1\nbundle: pos\nversion: 1.0.0\nsites: {}\n";
  commitFiles(repository, "main", { "rollouts/pos.yaml": rollout }, "pos");
  expect(await lost()).toEqual([]);
  publish("first");
  expect(await lost()).toEqual([]);
  git("branch", "--move", "bundles/pos", "backup");
  expect(await lost()).toEqual(["bundles/pos 1.0.0"]);
  restart();
  expect(await lost()).toEqual(["bundles/pos 1.0.0"]);
  publish("second");
  expect(await lost()).toEqual(["bundles/pos 1.0.0"]);
  git("branch", "--force", "bundles/pos", "backup");
  expect(await lost()).toEqual([]);
});
