/** This file runs `kyverno` or `conftest` on files in a temporary folder. */
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import type * as z from "zod/mini";
import { AppError } from "../../../shared/errors.ts";
import { findTool, toolEnvironment } from "../../build/content/run-tool.ts";
import type { CliContext } from "../../context.ts";
import { inOneLine, runProcess } from "../../run-process.ts";
import { SETTINGS_FILE } from "./policy-settings.ts";
import type { SiteObject } from "./site-objects.ts";

const TIMEOUT_MS = 600_000;
const MAX_QUOTED = 2000;
const INSTALL = { kyverno: "https://kyverno.io/docs/kyverno-cli/", conftest: "https://www.conftest.dev/install/" };

type ToolName = keyof typeof INSTALL;

export interface PolicyFile {
  path: string;
  text: string;
}

/** Rego rules read such a file as `data`. */
export interface DataFile extends PolicyFile {
  value: unknown;
}

export interface Violation {
  of: SiteObject;
  /** Names the rule, and the file that has it. */
  rule: string;
  message: string;
  /** Points to the wrong field, if the tool names it. */
  pointer?: string | undefined;
  fix?: string;
  isWarning: boolean;
  /** This is true if the rule could not be evaluated for the object. */
  isError?: boolean;
  /** Skerry 0.5.0 did not find this violation, so it only stops a fleet with strict checks. */
  needsStrict?: boolean;
  /** This is true if the rule fails only for the object's images without their digests. */
  isHiddenByDigest?: boolean;
}

export interface RuleCount {
  title: string;
  /** The rule has judged this many distinct objects. */
  judged: number;
  /** A Rego rule named `exception` exempts this many further objects. */
  exempt?: number;
  /** Says why the rule may be unable to fail for the objects that count as judged. */
  doubt?: string | undefined;
}

/** Says why a rule cannot work. A gap stops the release in a fleet with strict checks. */
export interface Gap {
  where: string;
  message: string;
  fix: string;
  /** This is true if a violation of the rule would only be a warning, too. */
  isWarning: boolean;
}

/** Names a file or a document that has no effect. */
export interface Unused {
  where: string;
  reason: string;
}

export interface Findings {
  violations: Violation[];
  rules: RuleCount[];
  gaps: Gap[];
  unused: Unused[];
  /** Each warning names something that was not checked. */
  warnings: string[];
}

export function mergeFindings(...parts: readonly Partial<Findings>[]): Findings {
  return {
    violations: parts.flatMap(({ violations = [] }) => violations),
    rules: parts.flatMap(({ rules = [] }) => rules),
    gaps: parts.flatMap(({ gaps = [] }) => gaps),
    unused: parts.flatMap(({ unused = [] }) => unused),
    warnings: parts.flatMap(({ warnings = [] }) => warnings),
  };
}

export class MissingTool extends AppError {
  constructor(name: ToolName, folder: string) {
    super("config", `the fleet has policies for ${name}, and ${name} is not on the PATH`, {
      where: `${folder}/`,
      fix: `install ${name} from ${INSTALL[name]}; if this folder is not for Skerry, commit \`folder: null\` in ${SETTINGS_FILE}`,
    });
  }
}

export interface ToolOutput {
  stdout: string;
  stderr: string;
}

/** The exit code is left out, because it does not tell a violation from a broken policy. */
export type PolicyTool = (args: readonly string[], files: readonly PolicyFile[]) => Promise<ToolOutput>;

/** The tool gets none of the user's settings or clusters, so all signers get the same result. */
export function policyTool(name: ToolName, folder: string, env: CliContext["env"]): PolicyTool {
  return async (args, files) => {
    const program = await findTool([name], env["PATH"] ?? "");
    if (program === null) throw new MissingTool(name, folder);
    const home = await mkdtemp(join(tmpdir(), "skerry-policies-"));
    try {
      for (const { path, text } of files) {
        await mkdir(dirname(join(home, path)), { recursive: true });
        await writeFile(join(home, path), text);
      }
      const options = { cwd: home, env: toolEnvironment(home), timeout: TIMEOUT_MS, killSignal: "SIGKILL" } as const;
      const { error, stdout, stderr } = await runProcess(program, args, options);
      if (error?.killed === true) throw toolFailure(name, `it did not end within ${TIMEOUT_MS / 1000} s`);
      if (error !== null && error.code !== 1)
        throw toolFailure(name, `it ended with ${error.signal ?? error.code}\n${stderr}`);
      return { stdout: stdout.toString(), stderr: stripVTControlCharacters(stderr) };
    } finally {
      await rm(home, { recursive: true, force: true });
    }
  };
}

export function toolFailure(name: ToolName, said: string, where?: string): AppError {
  const reason = inOneLine(said.slice(0, MAX_QUOTED)) || "it printed no report";
  return new AppError("config", `${name} cannot run the policies: ${reason}`, {
    where,
    fix: `correct the policy, or install a version of ${name} that supports it`,
  });
}

/** Returns undefined if the text is not such a report. */
export function parseReport<T>(schema: z.ZodMiniType<T>, text: string): T | undefined {
  try {
    return schema.parse(JSON.parse(text));
  } catch {
    return undefined;
  }
}
