import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { AGENT_NAMESPACE } from "../../shared/documents/root.ts";
import { AppError } from "../../shared/errors.ts";
import { MIRROR_ENTRIES } from "./unpack-mirror.ts";

/** Any Pod of the Service will do, because both agents have the same volume during an upgrade. */
const EXEC = ["--namespace", AGENT_NAMESPACE, "exec", "-i", "svc/skerry-agent", "--"];
const IN_POD = ["skerry-agent", "adopt", "--stdin", "--config", "/etc/skerry/agent.yaml"];
/** kubectl prints this line if it reached the Pod and the command failed there. */
const RAN = /^command terminated with exit code \d+\n/m;

/**
 * The agent's Pod cannot see the folders of this machine, so this function pipes the folder into
 * `adopt --stdin` in the Pod. Prints the answer, and returns the exit code.
 */
export async function sendToPod(folder: string, kubeconfig: string): Promise<number> {
  const entries = MIRROR_ENTRIES.filter((entry) => existsSync(join(folder, entry)));
  const tar = spawn("tar", ["-cf", "-", "-C", folder, ...entries], { stdio: ["ignore", "pipe", "pipe"] });
  const kubectl = spawn("kubectl", ["--kubeconfig", kubeconfig, ...EXEC, ...IN_POD], {
    stdio: ["pipe", "inherit", "pipe"],
  });
  const isRead = pipeline(tar.stdout, kubectl.stdin).then(
    () => true,
    () => false,
  );
  const [packed, { code, errors }] = await Promise.all([outcomeOf(tar), outcomeOf(kubectl)]);
  const report = (text: string): void => void process.stderr.write(text);
  if (await isRead) report(packed.errors);
  if (code !== 0 && !RAN.test(errors)) {
    report(
      `skerry-agent: cannot reach the Pod of the agent: ${errors.trim()}; see \`kubectl -n ${AGENT_NAMESPACE} get pods\`\n`,
    );
    return 3;
  }
  if (errors.includes("unknown option '--stdin'")) {
    throw new AppError("unsupported", "the agent in this cluster is older than 0.3.0, and cannot receive a folder", {
      fix: "upgrade it with `skerry-agent install`",
    });
  }
  report(errors.replace(RAN, ""));
  return code;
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
