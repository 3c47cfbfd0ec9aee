import { createHash } from "node:crypto";
import { expect, test } from "vitest";
import { GitRepository } from "../../../shared/source/git-repository.ts";
import { GitServer } from "../../../shared/source/git-server.ts";
import { commitFiles } from "../../lab/git/repository.ts";
import { gitLab } from "./git-lab.ts";

const PATH = "rollouts/pos.yaml";

/** Cannot be compressed. */
function noise(seed: number, outputLength: number): Uint8Array {
  return createHash("shake256", { outputLength }).update(String(seed)).digest();
}

test.each([{ old: false }, { old: true }])("main is read although its history is too large: %j", async (server) => {
  const lab = await gitLab(server);
  const url = `${lab.server.url}/fleet.git`;
  const options = { url, dir: lab.dir, idleTimeoutMs: 60_000, maxResponseBytes: 64_000 };
  const remote = new GitServer(options);
  const git = new GitRepository(options, (request) => remote.download(request, new AbortController().signal));
  const push = (version: number, bytes = 10_000) =>
    commitFiles(lab.repository, "main", { [PATH]: `version ${version}`, large: noise(version, bytes) }, "deploy");
  const read = async () => {
    const head = { branch: "main", commit: (await remote.heads(["main"])).get("main") ?? "" };
    const bytes = await git.read({ ...head, path: PATH, maxBytes: 100 });
    const [change] = await git.changed({ ...head, paths: [PATH] });
    return { text: Buffer.from(bytes ?? []).toString(), hasAuthor: change?.[1].commit === head.commit };
  };
  for (let version = 1; version <= 7; version += 1) push(version);
  // The last one returns to content that the short history lacks.
  for (const version of [8, 9, 1]) {
    push(version);
    expect(await read()).toEqual({ text: `version ${version}`, hasAuthor: true });
  }
  push(10, 70_000);
  await expect(read()).rejects.toMatchObject({ code: "too-large", fix: expect.stringContaining("delete large files") });
  push(11);
  expect(await read()).toEqual({ text: "version 11", hasAuthor: false });
});
