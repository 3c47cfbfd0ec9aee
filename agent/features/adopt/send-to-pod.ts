import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { AGENT_NAMESPACE } from "../../../shared/contract/documents/root.ts";
import { AppError } from "../../../shared/errors.ts";
import { MIRROR_ENTRIES } from "./unpack-mirror.ts";

/** Any Pod of the Service will do, because both agents have the same volume during an upgrade. */
const EXEC = ["--namespace", AGENT_NAMESPACE, "exec", "-i", "svc/skerry-agent", "--"];
const CONFIG = ["--config", "/etc/skerry/agent.yaml"];
/** kubectl prints this line if it reached the Pod and the command failed there. */
const RAN = /^command terminated with exit code \d+\n/m;
/** The exit code of a command that no agent has answered. */
export const NO_ANSWER = 3;

/** What a command has printed, and its exit code. */
export interface Outcome {
  code: number;
  output: string;
  errors: string;
}

/**
 * Runs `adopt` with these arguments in the agent's Pod. The Pod cannot see the folders of this
 * machine, so `folder` is piped into `adopt --stdin`.
 */
export async function adoptInPod(kubeconfig: string, args: readonly string[], folder?: string): Promise<Outcome> {
  const tar = folder === undefined ? null : pack(folder);
  // If tar cannot start, this throws before anything runs in the Pod.
  if (tar !== null && tar.pid === undefined) await outcomeOf(tar);
  const kubectl = spawn("kubectl", ["--kubeconfig", kubeconfig, ...EXEC, "skerry-agent", "adopt", ...args, ...CONFIG]);
  const isRead = pipeline(tar?.stdout ?? [], kubectl.stdin).then(
    () => true,
    () => false,
  );
  const [packed, { code, errors }, chunks] = await Promise.all([
    tar && outcomeOf(tar),
    outcomeOf(kubectl),
    kubectl.stdout.toArray().catch(() => []),
  ]);
  const output = Buffer.concat(chunks).toString();
  const ofTar = (await isRead) ? (packed?.errors ?? "") : "";
  // A higher code means that the command was killed, for example with the Pod of an old agent.
  if (code !== 0 && (!RAN.test(errors) || code > NO_ANSWER)) {
    const problem = `cannot reach the Pod of the agent: ${errors.trim()}; see \`kubectl -n ${AGENT_NAMESPACE} get pods\``;
    return { code: NO_ANSWER, output, errors: `${ofTar}skerry-agent: ${problem}\n` };
  }
  const unknown = /unknown option '(--[a-z-]+)'/.exec(errors)?.[1];
  if (unknown !== undefined) {
    throw new AppError("unsupported", `the agent in this cluster is too old to know the option ${unknown}`, {
      fix: "upgrade it with `skerry-agent install`, or with a new version of the bundle `agent`",
    });
  }
  return { code, output, errors: ofTar + errors.replace(RAN, "") };
}

function pack(folder: string): ChildProcess {
  const entries = MIRROR_ENTRIES.filter((entry) => existsSync(join(folder, entry)));
  return spawn("tar", ["-cf", "-", "-C", folder, ...entries], { stdio: ["ignore", "pipe", "pipe"] });
}

async function outcomeOf(child: ChildProcess): Promise<{ code: number; errors: string }> {
  let errors = "";
  child.stderr?.on("data", (chunk: Buffer) => {
    errors += chunk.toString();
  });
  await once(child, "close").catch((cause: Error) => {
    const fix = "install it, or add its folder to PATH; k3s has kubectl in /usr/local/bin";
    throw new AppError("config", `cannot start ${child.spawnfile}: ${cause.message}`, { fix, cause });
  });
  return { code: child.exitCode ?? 1, errors };
}
