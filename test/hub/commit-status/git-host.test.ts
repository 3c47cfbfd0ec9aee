import { createServer, type IncomingMessage, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { afterEach, beforeEach, expect, test } from "vitest";
import { type GitHostOptions, gitHost } from "../../../hub/features/commit-status/git-host.ts";
import type { CommitStatus } from "../../../hub/store/store.ts";
import { systemClock } from "../../../shared/process/system-clock.ts";

const COMMIT = "c".repeat(40);
const status: CommitStatus = { rollout: "pos", commit: COMMIT, state: "failure", words: `paused: ${"x".repeat(300)}` };

let server: Server;
let answer: (body: Record<string, string>) => { status: number; body: string };
let requests: { path: string; headers: IncomingMessage["headers"]; body: Record<string, string> }[];
let api: string;

beforeEach(async () => {
  requests = [];
  answer = () => ({ status: 201, body: "{}" });
  server = createServer((request, response) => {
    let text = "";
    request.on("data", (chunk: Buffer) => (text += chunk.toString()));
    request.on("end", () => {
      const body = JSON.parse(text) as Record<string, string>;
      requests.push({ path: `${request.method} ${request.url}`, headers: request.headers, body });
      const reply = answer(body);
      response.writeHead(reply.status, { "content-type": "application/json" }).end(reply.body);
    });
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  api = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
});
afterEach(() => {
  server.closeAllConnections();
  server.close();
});

async function send(kind: GitHostOptions["kind"], more: Partial<CommitStatus> = {}) {
  const { send: out, close } = gitHost({
    kind,
    api,
    project: "shops/fleet",
    token: "t0ken",
    page: "https://hub",
    proxy: {},
    clock: systemClock,
  });
  try {
    await out({ ...status, ...more });
  } finally {
    close();
  }
  const [first] = requests;
  if (first === undefined) throw new Error("there was no request");
  return first;
}

test("sends a status to GitHub", async () => {
  const { path, headers, body } = await send("github");
  expect(path).toBe(`POST /repos/shops/fleet/statuses/${COMMIT}`);
  expect(headers).toMatchObject({ authorization: "Bearer t0ken", "user-agent": "skerry-hub" });
  expect(body).toMatchObject({ state: "failure", context: "skerry/pos", target_url: "https://hub" });
  expect(body["description"]).toHaveLength(140);
});

test("GitHub gets no emoji, which it would refuse", async () => {
  const { body } = await send("github", { words: "reverted by Zoë: tills 🔥" });
  expect(body["description"]).toBe("reverted by Zoë: tills ?");
});

test("a description that is cut within an emoji stays valid Unicode", async () => {
  const { body } = await send("gitlab", { words: `x${"🔥".repeat(200)}` });
  expect(body["description"]?.isWellFormed()).toBe(true);
});

test("sends a status to GitLab, with its names for states", async () => {
  const { path, headers, body } = await send("gitlab", { state: "pending" });
  expect(path).toBe(`POST /api/v4/projects/shops%2Ffleet/statuses/${COMMIT}`);
  expect(headers.authorization).toBe("Bearer t0ken");
  expect(body).toMatchObject({ state: "running", name: "skerry/pos" });
  answer = () => ({ status: 400, body: '{"message":"sha is invalid"}' });
  await expect(send("gitlab")).rejects.toThrow("the server answers 400: ");
});

/** As GitLab keeps statuses: one list for each name, of which it shows the last. */
function gitLab() {
  const shown: { state: string; description: string }[] = [];
  answer = ({ state = "", description = "" }) => {
    const last = shown.at(-1);
    if (last?.state === "running" && state === "running") {
      return { status: 400, body: '{"message":"Cannot transition status via :run from :running"}' };
    }
    if (last?.state === "running") shown.pop();
    shown.push({ state, description });
    return { status: 201, body: "{}" };
  };
  return shown;
}

test("replaces a running status at GitLab, which does not change its text", async () => {
  const shown = gitLab();
  for (const words of ["wave lab", "wave rest", "wave rest"]) await send("gitlab", { state: "pending", words });
  expect(shown.at(-1)).toEqual({ state: "running", description: "wave rest" });
  await send("gitlab", { state: "success", words: "completed" });
  expect(shown.at(-1)).toEqual({ state: "success", description: "completed" });
});

test("sends a status to Gitea", async () => {
  const { path, headers, body } = await send("gitea", { state: "error" });
  expect(path).toBe(`POST /api/v1/repos/shops/fleet/statuses/${COMMIT}`);
  expect(headers.authorization).toBe("token t0ken");
  expect(body).toMatchObject({ state: "error", context: "skerry/pos" });
});

test.each([401, 404, 422, 500])("the answer %i is an error without the token in its text", async (code) => {
  answer = () => ({ status: code, body: '{"message":"no"}' });
  const error = await send("github").catch((caught: unknown) => caught);
  expect(error).toMatchObject({ code: "unreachable" });
  expect(JSON.stringify(error) + String(error)).not.toContain("t0ken");
});

test("a commit that the server refuses does not keep the merges before it from getting their status", async () => {
  answer = () => ({ status: requests.length === 1 ? 422 : 201, body: "{}" });
  const merge = "b".repeat(40);
  await expect(send("github", { merges: [merge] })).rejects.toThrow(/422/);
  expect(requests.at(-1)?.path).toContain(merge);
});
