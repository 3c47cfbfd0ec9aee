import { access, constants, stat } from "node:fs/promises";
import { basename, delimiter, isAbsolute, join } from "node:path";
import { AppError } from "../../../shared/errors.ts";
import { inOneLine, type ProcessError, runProcess } from "../../run-process.ts";

/** An error quotes at most this many characters, because a tool may print megabytes. */
const MAX_QUOTED = 2000;

/** Returns the first of these programs on the PATH, or null if there is none. */
export async function findTool(names: readonly string[], path = process.env["PATH"] ?? ""): Promise<string | null> {
  // Relative folders on the PATH are skipped, or the repository could supply its own program.
  const folders = path.split(delimiter).filter((folder) => isAbsolute(folder));
  for (const name of names.map((each) => (process.platform === "win32" ? `${each}.exe` : each))) {
    for (const folder of folders) if (await isProgram(join(folder, name))) return join(folder, name);
  }
  return null;
}

export function isKubectl(file: string): boolean {
  return basename(file, ".exe") === "kubectl";
}

async function isProgram(file: string): Promise<boolean> {
  try {
    await access(file, constants.X_OK);
    return (await stat(file)).isFile();
  } catch {
    return false;
  }
}

/**
 * Only the commit may decide what is built. A tool therefore gets none of the user's credentials,
 * settings or clusters. It gets no network either: Git may use no protocol, and the HTTP proxy does
 * not exist.
 */
export function toolEnvironment(home: string): Record<string, string> {
  const noProxy = "http://127.0.0.1:9";
  return {
    PATH: process.env["PATH"] ?? "",
    HOME: home,
    TMPDIR: home,
    KUBECONFIG: join(home, "no-cluster"),
    LC_ALL: "C",
    TZ: "UTC",
    GIT_ALLOW_PROTOCOL: "none",
    GIT_TERMINAL_PROMPT: "0",
    HTTP_PROXY: noProxy,
    HTTPS_PROXY: noProxy,
    ALL_PROXY: noProxy,
    NO_PROXY: "",
    ...Object.fromEntries(["CACHE", "CONFIG", "DATA"].map((part) => [`HELM_${part}_HOME`, join(home, "helm", part)])),
    ...Object.fromEntries(["CACHE", "CONFIG", "DATA"].map((part) => [`XDG_${part}_HOME`, join(home, "xdg", part)])),
  };
}

export interface ToolRun {
  /** This is the absolute path of the program. */
  file: string;
  args: readonly string[];
  /** This temporary folder serves as the working directory, as HOME and for all settings. */
  home: string;
  /** A tool that downloads gets the user's environment. Without this, the tool is isolated. */
  env?: Readonly<Record<string, string | undefined>>;
  timeoutMs?: number;
  maxBytes?: number;
}

/** Throws `config` if the tool fails, takes too long or prints too much. */
export async function runTool(run: ToolRun): Promise<{ stdout: string; stderr: string }> {
  const { file, args, home, env = toolEnvironment(home), timeoutMs = 120_000, maxBytes = 64 * 1024 * 1024 } = run;
  const limits = { timeout: timeoutMs, maxBuffer: maxBytes, killSignal: "SIGKILL" } as const;
  const options = { cwd: home, env, ...limits };
  const { error, stdout, stderr } = await runProcess(file, args, options);
  if (error === null) return { stdout: stdout.toString(), stderr };
  const reason = failureReason(error, { timeoutMs, maxBytes }, stderr);
  throw new AppError("config", `${basename(file)} ${args[0] ?? ""} ${reason}`, { where: file, cause: error });
}

function failureReason(
  { code, killed = false, signal }: ProcessError,
  { timeoutMs, maxBytes }: Pick<Required<ToolRun>, "timeoutMs" | "maxBytes">,
  stderr: string,
): string {
  if (code === "ERR_CHILD_PROCESS_STDIO_MAXBUFFER") return `printed more than ${maxBytes} bytes`;
  if (typeof code === "string") return "cannot be started";
  if (killed) return `did not end within ${timeoutMs / 1000} s`;
  return `failed (${signal ?? `exit code ${code}`}): ${inOneLine(stderr.slice(0, MAX_QUOTED))}`;
}

/** Runs the version command of a tool. `pattern` matches the version in its output. */
export async function versionOf(tool: ToolRun, pattern: RegExp): Promise<string> {
  const { stdout } = await runTool(tool);
  const version = pattern.exec(stdout)?.[1];
  if (version !== undefined) return version;
  const output = inOneLine(stdout.slice(0, MAX_QUOTED));
  throw new AppError("config", `cannot find the version of ${basename(tool.file)} in its output: ${output}`, {
    where: tool.file,
    fix: "install a release: its version becomes part of the signed manifest",
  });
}
