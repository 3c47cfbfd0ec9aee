import { isIPv6 } from "node:net";
import { setTimeout } from "node:timers/promises";
import type { Command } from "commander";
import { AppError, formatError } from "../../shared/errors.ts";
import { stdoutLog } from "../../shared/process/stdout-log.ts";
import { checkLabelAccess, type HubPods, takeLeaderLabel } from "./leader-label.ts";

const TOKEN_FILE = "/var/run/secrets/kubernetes.io/serviceaccount/token";
const POLL_MS = 500;
const RETRY_MS = 2_000;
const ANSWER_MS = 10_000;
/** The leader repeats its request, because a former leader's request may arrive late. */
const REPEAT_MS = 10_000;

interface Options {
  port: string;
  namespace: string;
  pod: string;
  check?: true;
}

/** Adds `skerry-hub label-leader`. The help leaves it out, because only the Helm chart runs it. */
export function labelLeaderCommand(program: Command): Command {
  return program
    .command("label-leader", { hidden: true })
    .description("label this Pod while its hub is the leader")
    .argument("<pods...>", "the Pods of all hubs")
    .requiredOption("--port <port>", "the hub's monitoring port")
    .requiredOption("--namespace <name>", "the namespace of the Pods")
    .requiredOption("--pod <name>", "the name of this Pod")
    .option("--check", "check that the label can be set, and exit")
    .action(async (names: string[], { port, namespace, pod, check }: Options) => {
      // The first process of a container ignores a signal for which it has no handler.
      process.once("SIGTERM", () => process.exit(0));
      const url = `${apiServer()}/api/v1/namespaces/${namespace}/pods`;
      const pods = { url, tokenFile: TOKEN_FILE, own: pod, others: names.filter((name) => name !== pod) };
      await (check ? checkLabelAccess(pods) : labelWhileLeading(pods, port));
    });
}

function apiServer(): string {
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port = "443" } = process.env;
  if (host !== undefined) return `https://${isIPv6(host) ? `[${host}]` : host}:${port}`;
  throw new AppError("usage", "this command works only in a Pod", { fix: "install the hub with its Helm chart" });
}

/**
 * A hub that loses its lease keeps the label until another hub leads. So people still reach its web
 * UI while the database is down.
 */
async function labelWhileLeading(pods: HubPods, port: string): Promise<never> {
  const log = stdoutLog("skerry-hub", "info");
  let labelledAt: number | null = null;
  for (;;) {
    if (!(await isLeading(port))) labelledAt = null;
    else if (labelledAt === null || performance.now() - labelledAt > REPEAT_MS) {
      try {
        await takeLeaderLabel(pods);
        if (labelledAt === null) log.info({ pod: pods.own }, "the Service now selects this Pod");
        labelledAt = performance.now();
      } catch (error) {
        log.error({}, formatError(error));
        labelledAt = null;
        await setTimeout(RETRY_MS);
      }
    }
    await setTimeout(POLL_MS);
  }
}

async function isLeading(port: string): Promise<boolean> {
  try {
    const response = await fetch(`http://127.0.0.1:${port}/readyz`, { signal: AbortSignal.timeout(ANSWER_MS) });
    await response.arrayBuffer();
    return response.ok;
  } catch {
    return false;
  }
}
