import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { joinFile } from "../../../shared/contract/documents/join-file.ts";
import type { Delegation } from "../../../shared/contract/documents/root.ts";
import type { JoinStatement } from "../../../shared/contract/messages/join.ts";
import { HttpClient, readBody } from "../../../shared/http/http-client.ts";
import { readYaml } from "../../../shared/yaml/read-yaml.ts";
import { freePort } from "../../support/free-port.ts";
import { type Fleet, makeFleet } from "../demo/fleet.ts";
import { type Program, startProgram } from "../demo/program.ts";
import { ROLLOUT } from "../demo/story.ts";
import type { Undo } from "../demo/undo.ts";
import { createAuthority, DAY_MS } from "../git/certificates.ts";
import { createRepository } from "../git/repository.ts";
import { askToJoin, type JoinAnswer, type Machine, newMachine } from "./machine.ts";

const DIST = join(import.meta.dirname, "../../../dist");
const execute = promisify(execFile);

interface Outcome {
  code: number;
  out: string;
  err: string;
}

/** A fleet without sites, and its hub over TLS, as real programs on 127.0.0.1. */
export interface JoinStage {
  dir: string;
  fleet: Fleet;
  gitUrl: string;
  hubUrl: string;
  /** Runs the operator's command in the fleet repository. */
  skerry(...args: string[]): Promise<Outcome>;
  /** An answer of the hub's API to the operator. */
  get(path: string): Promise<unknown>;
  /** `meanwhile` runs while the hub is down. */
  restartHub(meanwhile?: () => Promise<void>): Promise<void>;
  /** Environment of the operator. */
  env: NodeJS.ProcessEnv;
  /** The keys of a new machine, and what it says of itself. */
  newMachine(): Machine;
  /** Asks to join like a new machine. `file`: the join file, in the fleet repository, if it has one. */
  ask(file: string | null, machine: Partial<JoinStatement>): Promise<JoinAnswer>;
}

export async function joinStage(
  undo: Undo,
  {
    programs = DIST,
    delegations,
    hubEnv,
  }: { programs?: string; hubEnv?: Record<string, string>; delegations?: readonly Delegation[] } = {},
): Promise<JoinStage> {
  const dir = mkdtempSync(join(tmpdir(), "skerry-join-"));
  undo.add(() => rmSync(dir, { recursive: true, force: true }));
  const served = join(dir, "served");
  mkdirSync(served);
  const bare = createRepository(served, "fleet.git");
  const server = join(import.meta.dirname, "../git/main.ts");
  const git = startProgram("the Git server", server, ["--root", served], join(dir, "git.log"));
  undo.add(() => git.stop());
  const gitUrl = `${String((await git.line((entry) => typeof entry["url"] === "string", 120_000))["url"])}/fleet.git`;
  const port = await freePort();
  // A certificate that ends soon would be a fault of the hub in every status.
  const validity = { from: new Date(Date.now() - DAY_MS), until: new Date(Date.now() + 90 * DAY_MS) };
  const { cert, key } = createAuthority().issue(["127.0.0.1"], validity);
  writeFileSync(join(dir, "hub.crt"), cert);
  writeFileSync(join(dir, "hub.key"), key, { mode: 0o600 });
  const fleet = await makeFleet({
    dir: join(dir, "fleet"),
    bare,
    url: gitUrl,
    hubUrl: `mqtts://127.0.0.1:${port}`,
    hubCa: join(dir, "hub.crt"),
    skerry: join(programs, "skerry.js"),
    rollout: ROLLOUT,
    ...(delegations && { delegations }),
  });
  await execute(process.execPath, [join(programs, "skerry.js"), "publish"], { cwd: fleet.dir });
  const config = join(dir, "hub.yaml");
  writeFileSync(
    config,
    `fleet: demo
dataDir: hub
root: { digest: ${fleet.rootDigest} }
repository: { git: "${gitUrl}" }
poll: 1s
assignKey: ${join(fleet.keys, "assign")}
mqtt: { port: ${await freePort()} }
http: { port: ${await freePort()} }
login: { required: false }
tls: { names: ["127.0.0.1"], https: { host: 127.0.0.1, port: ${port} }, certFile: hub.crt, keyFile: hub.key }
`,
  );
  const hubProgram = join(programs, "skerry-hub.js");
  const startHub = async (): Promise<Program> => {
    const started = startProgram("the hub", hubProgram, ["run", "--config", config], join(dir, "hub.log"), hubEnv);
    undo.add(() => started.stop());
    await started.line((entry) => entry["msg"] === "ready", 60_000);
    return started;
  };
  let hub = await startHub();
  const person = ["--name", "ada", "--role", "operator"];
  const token = await execute(process.execPath, [hubProgram, "token", "create", "--config", config, ...person]);
  const operatorToken = token.stdout.trim();
  writeFileSync(join(dir, "token"), operatorToken);

  const { SKERRY_HUB: _, SKERRY_TOKEN: __, ...inherited } = process.env;
  const env = { ...inherited, SKERRY_TOKEN_FILE: join(dir, "token") };
  const hubUrl = `https://127.0.0.1:${port}`;
  const client = new HttpClient({ url: hubUrl, pins: cert, idleTimeoutMs: 60_000 });
  undo.add(() => client.close());
  return {
    dir,
    fleet,
    gitUrl,
    hubUrl,
    env,
    restartHub: async (meanwhile) => {
      await hub.stop();
      await meanwhile?.();
      hub = await startHub();
    },
    skerry: async (...args) => {
      const options = { cwd: fleet.dir, env, maxBuffer: 1e8 };
      return execute(process.execPath, [join(programs, "skerry.js"), ...args], options).then(
        ({ stdout, stderr }) => ({ code: 0, out: stdout, err: stderr }),
        ({ code, stdout, stderr }: { code: number; stdout: string; stderr: string }) => {
          return { code, out: stdout, err: stderr };
        },
      );
    },
    get: async (path) => {
      const headers = { authorization: `Bearer ${operatorToken}` };
      const response = await client.request({ method: "GET", url: `${hubUrl}${path}`, headers, maxBytes: 1e8 });
      return JSON.parse(Buffer.from(await readBody(response)).toString()) as unknown;
    },
    newMachine,
    ask: async (path, machine) => {
      const file = path === null ? null : readYaml(readFileSync(join(fleet.dir, path), "utf8"), path, joinFile);
      const root = file?.root.digest ?? fleet.rootDigest;
      const statement = {
        ...newMachine(),
        fleet: "demo",
        ...(file !== null && { batch: file.batch }),
        root,
        ...machine,
      };
      return askToJoin(client, hubUrl, statement, file?.secret);
    },
  };
}
