import { Command } from "commander";
import { meView } from "../../shared/contract/api/verb.ts";
import { formatTimestamp } from "../../shared/contract/documents/schema-types.ts";
import { AppError, formatError } from "../../shared/errors.ts";
import { bad, type Finding, findingLines, note, ok } from "../../shared/finding.ts";
import { SOON_MS } from "../../shared/findings/fleet-findings.ts";
import { checkHub } from "../../shared/http/check-server.ts";
import { connectorOf } from "../../shared/http/connect.ts";
import { wantsData } from "../../shared/output/option.ts";
import { checkClock, checkDisk } from "../../shared/process/check-machine.ts";
import { askKernelIfSynced } from "../../shared/process/clock-sync.ts";
import { dependencyFinding, isTried, usedDependencies } from "../../shared/texts/dependency-text.ts";
import type { CliContext } from "../context.ts";
import { checkGit } from "../doctor/check-git.ts";
import { checkKeys } from "../doctor/check-keys.ts";
import { fetchOrigin, openRepository } from "../git/repository.ts";
import { HubClient } from "../hub-client.ts";
import { RENEW } from "../inspect/ends-soon.ts";
import { readStatus } from "../inspect/read-status.ts";
import { unpublishedBranches } from "../publish/trust-branches.ts";
import { runProcess } from "../run-process.ts";
import { readRootChain } from "../sign/root-chain.ts";
import { collect, type PersonOptions, withPersonOptions } from "./options.ts";

const GIT_TIMEOUT_MS = 20_000;

export function doctorCommand(context: CliContext): Command {
  const command = new Command("doctor").description(
    "check what this command needs on this machine, and say what to do; exit code 1: something is wrong",
  );
  command.option("--key <file>", "key to check; repeat it for several (default: those of `skerry init`)", collect);
  return withPersonOptions(command).action(async (options: PersonOptions & { key?: string[] }) => {
    const findings = [
      await checkOwnClock(),
      ...(await checkTools()),
      ...(await checkRepository(context, options.key ?? [])),
      ...(await checkHubAccess(context, options)),
    ];
    if (wantsData(options.output)) context.printData(findings);
    else context.print(findingLines(findings));
    context.setExitCode(findings.every(({ isOk }) => isOk) ? 0 : 1);
  });
}

/**
 * The check of the hub also compares the clocks, and reports a difference of five minutes or more.
 */
async function checkOwnClock(): Promise<Finding> {
  if ((await askKernelIfSynced()) !== null) return checkClock();
  const message = `it says ${formatTimestamp(Date.now())}; this system does not tell whether it is synced`;
  return note("clock", message, "nothing, unless a line below says that the hub has another time");
}

async function checkTools(): Promise<Finding[]> {
  const checks = { git: ["--version"], "ssh-keygen": ["-?"] };
  return Promise.all(
    Object.entries(checks).map(async ([tool, args]) => {
      const { error } = await runProcess(tool, args);
      const isMissing = error?.code === "ENOENT";
      return isMissing ? bad(tool, "is not installed", `install ${tool}`) : ok(tool, "is installed");
    }),
  );
}

async function checkRepository(context: CliContext, keys: readonly string[]): Promise<Finding[]> {
  const attempt = async (check: string, work: () => Promise<string>, fix: string): Promise<Finding> => {
    try {
      return ok(check, await work());
    } catch (error) {
      if (!(error instanceof AppError)) return bad(check, formatError(error), fix);
      const { message, where } = error;
      return bad(check, where === undefined ? message : `${message} (${where})`, error.fix ?? fix);
    }
  };
  const repository = await openRepository(context.repo()).catch(() => null);
  if (repository === null) {
    const fix = "run this in a clone of the fleet repository, or name its folder with --repo";
    return [bad("repository", `${context.repo()} is no Git repository with a commit`, fix)];
  }
  const { folder, origin } = repository;
  const readRoot = async () => {
    const { document, digest } = (await readRootChain(folder)).newest;
    return `root ${document.number} of fleet ${document.fleet}, sha256:${digest}`;
  };
  const readOrigin = async () => {
    if (origin === "") throw new AppError("config", "the repository has no `origin`");
    const env = { ...process.env, GIT_TERMINAL_PROMPT: "0" };
    const args = ["-C", folder, "ls-remote", "--heads", "origin"];
    const { error, stderr } = await runProcess("git", args, { env, timeout: GIT_TIMEOUT_MS });
    if (error !== null) throw new AppError("unreachable", stderr.trim() || "Git got no answer in 20 s");
    return "origin answers";
  };
  const comparePublished = async () => {
    await fetchOrigin(repository);
    const branches = await unpublishedBranches(repository, await readRootChain(folder));
    if (branches.length === 0) return "origin has all signed roots and site records";
    const what = new Set(branches.map((branch) => (branch === "trust" ? "a root or the head" : "site records")));
    throw new AppError("not-found", `signed here, but not published: ${[...what].join(", ")}`);
  };
  const findings = [
    checkDisk(folder, "make the fleet repository writable for you"),
    await attempt("root", readRoot, "create one with `skerry root init`"),
    await attempt("origin", readOrigin, "check its address, the network and your credentials for Git"),
  ];
  if (findings.every(({ isOk }) => isOk))
    findings.push(await attempt("published", comparePublished, "run `skerry publish`"));
  const root = (await readRootChain(folder).catch(() => null))?.newest.document;
  return [...findings, ...(await checkGit(repository)), ...(root ? await checkKeys(context, root, keys) : [])];
}

async function checkHubAccess(context: CliContext, options: PersonOptions): Promise<Finding[]> {
  const client = new HubClient(context, options);
  try {
    const address = await client.address();
    const findings = await checkHub({ ...address, path: "/livez", answer: "ok" }, connectorOf(context.env));
    if (findings.some(({ isOk }) => !isOk)) return findings;
    const token = await checkToken(client);
    const ofHub = [token, ...(token.isOk ? await checkDependencies(client) : [])];
    const until = client.certificateEndsAt;
    if (until === null || until - context.now >= SOON_MS) return [...findings, ...ofHub];
    const end = `the certificate at this address ${until > context.now ? "ends" : "ended"} ${formatTimestamp(until)}`;
    return [...findings.map((finding) => (finding.check === "TLS" ? bad("TLS", end, RENEW) : finding)), ...ofHub];
  } catch (error) {
    const fix = "set --hub or SKERRY_HUB to the address of the hub";
    return [bad("hub", formatError(error), error instanceof AppError ? (error.fix ?? fix) : fix)];
  } finally {
    await client.close();
  }
}

async function checkDependencies(client: HubClient): Promise<Finding[]> {
  return usedDependencies(await readStatus(client))
    .filter(isTried)
    .map((dependency) =>
      dependencyFinding("hub", { ...dependency, message: `${dependency.name}: ${dependency.message}` }),
    );
}

async function checkToken(client: HubClient): Promise<Finding> {
  try {
    const { name, roles } = await client.get(meView, "/api/v1/me");
    return ok("credentials", `${name ?? "the hub's shared token"}: ${roles.join(", ")}`);
  } catch (error) {
    const fix = "run `skerry login`, or set SKERRY_TOKEN_FILE to a file with your token";
    return bad("credentials", error instanceof AppError ? error.message : formatError(error), fix);
  }
}
