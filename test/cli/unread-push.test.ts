/** A command that tells how a release went never answers for the one before. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import type { Dependency } from "../../hub/views/dependencies/dependency.ts";
import { rollingHub } from "../hub/http/hub.ts";
import { startApi } from "../hub/http/start-api.ts";
import { NOW, seen } from "../hub/views/sample.ts";
import { Clone } from "../lab/git/pull-requests.ts";

const TOKEN = "a-long-random-word";
const GIT_IS_DOWN = { name: "repository", state: "failed", message: "the Git server does not answer" } as Dependency;

/** The hub has read the first commit, and has completed pos-2. The second commit changes `file`. */
async function afterPush(file: string) {
  const clone = new Clone(mkdtempSync(join(tmpdir(), "skerry-unread-")));
  const commit = (path: string): string => {
    clone.write(path, "{}");
    clone.git("add", "--all");
    clone.git("commit", "--quiet", "-m", path);
    clone.git("update-ref", "refs/remotes/origin/main", "HEAD");
    return clone.git("rev-parse", "HEAD");
  };
  clone.git("init", "--quiet");
  const read = commit("root/1.json");
  const pushed = commit(file);
  // Without a root in the work tree, the hub's address comes from the environment alone.
  rmSync(join(clone.folder, "root"), { recursive: true });
  const hub = rollingHub();
  const { run } = hub.read().runs[0] ?? expect.unreachable();
  const completed = seen({ ...run, phase: { kind: "completed", at: NOW } });
  const seenFile = { name: "pos", commit: read, sha256: "h", version: "1.2.0", refused: null };
  hub.show({ runs: [completed], rollouts: [seenFile], mainCommits: [{ id: read }] });
  // The hub reads the push only if it is asked to, as if its next poll were far away.
  hub.pollRepository = () => {
    const next = seen({ ...run, id: "pos-3", target: { ...run.target, version: "1.3.0" } });
    hub.show({ runs: [completed, next], mainCommits: [{ id: pushed }, { id: read }] });
  };
  const api = await startApi(hub, { token: TOKEN });
  writeFileSync(join(clone.folder, "token"), TOKEN);
  clone.env = { SKERRY_HUB: api.url, SKERRY_TOKEN_FILE: join(clone.folder, "token") };
  onTestFinished(async () => {
    await api.stop();
    rmSync(clone.folder, { recursive: true });
  });
  const cutOff = (): void => {
    hub.pollRepository = () => {};
    hub.show({ dependencies: [GIT_IS_DOWN] });
  };
  return { clone, hub, cutOff, seenFile };
}

test.each([
  ["rollout status pos", 3],
  ["rollout watch pos --for 3s", 3],
  ["rollout ls", 0],
  ["rollout history pos", 0],
])("`%s` right after a push tells of the new run", async (command, code) => {
  const { clone } = await afterPush("rollouts/pos.yaml");
  expect(await clone.skerry(...command.split(" "))).toEqual({ code, text: expect.stringContaining("pos-3") });
});

test.each(["rollout status pos", "rollout status pos -o json", "rollout watch pos --for 1s"])(
  "`%s` reports no success while the hub cannot read the push",
  async (command) => {
    const { clone, cutOff } = await afterPush("rollouts/pos.yaml");
    cutOff();
    const { code, text } = await clone.skerry(...command.split(" "));
    expect([code, text.split("\n")[0]]).toEqual([3, expect.stringMatching(/has not read commit.*does not answer/)]);
  },
);

test.each(["rollout ls", "fleet status", "bundle where pos", "bundle where pos@1.2.0", "rollout history pos"])(
  "`%s` still answers while the hub cannot read the push, and says so",
  async (command) => {
    const { clone, cutOff } = await afterPush("rollouts/pos.yaml");
    cutOff();
    const { code, text } = await clone.skerry(...command.split(" "));
    expect([code, text]).toEqual([0, expect.stringMatching(/^warning: this may lack the last release.*\n./)]);
  },
);

test.each(["NOTES.md", "rollouts/signage.yaml"])("an unread change of %s says nothing about pos", async (file) => {
  const { clone, cutOff } = await afterPush(file);
  cutOff();
  expect(await clone.skerry("rollout", "status", "pos")).toEqual({ code: 0, text: expect.stringMatching(/^pos-2/) });
});

test("a checkout that is far behind the hub does not wait", async () => {
  const { clone, hub, cutOff } = await afterPush("rollouts/pos.yaml");
  cutOff();
  hub.show({ mainCommits: [{ id: "f".repeat(40) }] });
  expect(await clone.skerry("rollout", "status", "pos")).toEqual({ code: 0, text: expect.stringMatching(/^pos-2/) });
});

test.each([
  [{ refused: "there is no version 1.3.0 yet", waitsFor: "version" } as const, 3],
  [{ refused: 'unknown key "soack"' }, 1],
])("`rollout status` does not take the last run for that of a file with %j", async (refusal, code) => {
  const { clone, hub, cutOff, seenFile } = await afterPush("NOTES.md");
  cutOff();
  hub.show({ rollouts: [{ ...seenFile, ...refusal }] });
  const outcome = await clone.skerry("rollout", "status", "pos");
  expect([outcome.code, outcome.text.split("\n")[0]]).toEqual([code, expect.stringContaining(refusal.refused)]);
  expect(outcome.text).toContain("This is the run before:\npos-2");
});
