/**
 * This file decrypts with the user's `sops`, which knows their key services. The plaintext comes
 * through a pipe, and no error quotes it.
 */
import { isUtf8 } from "node:buffer";
import { statSync } from "node:fs";
import { parseAllDocuments } from "yaml";
import { AppError } from "../../../shared/errors.ts";
import { requireFileSize } from "../../../shared/files/file-size.ts";
import { isJsonObject } from "../../../shared/kubernetes/kube-object.ts";
import { shellLine } from "../../../shared/shell-line.ts";
import { requireBoundedYaml } from "../../build/content/input-limits.ts";
import { findTool } from "../../build/content/run-tool.ts";
import type { CliContext } from "../../context.ts";
import { inOneLine, runProcess } from "../../run-process.ts";
import { readText } from "../../sign/signed-files.ts";

/** A person may have to enter a passphrase, or touch a hardware key. */
const TIMEOUT_MS = 300_000;
/** These are exit codes of `sops`. */
const MAC_MISMATCH = 51;
const NO_DATA_KEY = 128;

export type SopsFormat = "yaml" | "json" | "dotenv" | "ini" | "binary";

export interface SopsFile {
  /** The path is absolute. */
  path: string;
  format: SopsFormat;
}

/**
 * Returns null if SOPS did not encrypt the text. `sops` itself goes by the file's name, and so
 * fails on a name such as `values.yaml.enc`.
 */
export function sopsFormat(path: string, text: string): SopsFormat | null {
  if (/^sops_mac=ENC\[/m.test(text)) return "dotenv";
  if (/^mac\s*= ENC\[/m.test(text)) return "ini";
  if (/\bmac:\s+["']?ENC\[/.test(text)) return "yaml";
  if (!/"mac":\s*"ENC\[/.test(text)) return null;
  return /^\{\s*"data":\s*"[^"]*",\s*"sops":/.test(text) && !path.endsWith(".json") ? "binary" : "json";
}

/** Throws `too-large` for a file that could fill the memory of Skerry or of `sops`. */
export async function readBoundedText(path: string): Promise<string> {
  requireFileSize(statSync(path, { throwIfNoEntry: false })?.size ?? 0, path);
  const text = await readText(path);
  if (sopsFormat(path, text) === "yaml") requireBoundedYaml(text, path);
  return text;
}

/** Returns the type that SOPS has noted for a value, or undefined if the value is not encrypted. */
export function encryptedType(stored: unknown): string | undefined {
  return typeof stored === "string" ? /^ENC\[.*,type:(\w+)\]$/.exec(stored)?.[1] : undefined;
}

/** SOPS stores a comment in a list as an item, which the decrypted file does not have. */
export function withoutComments<T>(value: T): T {
  const isComment = (item: unknown): boolean => typeof item === "string" && item.endsWith(",type:comment]");
  return JSON.parse(JSON.stringify(value), (_, each) =>
    Array.isArray(each) ? each.filter((item) => !isComment(item)) : each,
  ) as T;
}

/** SOPS parses a value before it encrypts it, so the text of a number or a date is lost by now. */
export function requireUnchangedBySops(stored: unknown, where: string): void {
  const type = encryptedType(stored) ?? "str";
  if (type === "str") return;
  throw new AppError("schema", `SOPS stored the value as ${type}, which can change it: 0123 becomes 83`, {
    where,
    fix: "run `sops edit`, and write the value again in quotes",
  });
}

/** Throws `config` without `sops`, `key` without a key, and `signature` for a wrong MAC. */
export async function decrypt({ path, format }: SopsFile, output: SopsFormat, env: CliContext["env"]): Promise<string> {
  const program = await findTool(["sops"], env["PATH"] ?? "");
  if (program === null) {
    throw new AppError("config", "sops is not on the PATH", { fix: "install sops: https://getsops.io" });
  }
  const args = ["--decrypt", "--input-type", format, "--output-type", output, path];
  const { error, stdout, stderr } = await runProcess(program, args, {
    env,
    timeout: TIMEOUT_MS,
    killSignal: "SIGKILL",
  });
  if (error === null) return asText(stdout, path);
  // The message of sops is left out here, because it has a hash of the plaintext.
  if (error.code === MAC_MISMATCH) {
    const repair = `sops --rotate --ignore-mac --in-place --input-type ${format} --output-type ${format} ${shellLine(path)}`;
    throw new AppError("signature", "the MAC does not match, so the file was edited without sops; Flux ignores this", {
      where: path,
      fix: `review the edits with \`git log -p\`, and accept them with \`${repair}\``,
    });
  }
  const said = inOneLine(stderr.replaceAll(/\s*\n[\s-]*\| /g, " ").replace(/Recovery failed because.*/s, ""));
  const reason = error.killed ? `it did not end within ${TIMEOUT_MS / 1000} s` : said || error.message;
  const lacksKey = error.code === NO_DATA_KEY || error.killed === true;
  throw new AppError(lacksKey ? "key" : "malformed", `sops cannot decrypt the file: ${reason}`, {
    where: path,
    fix: lacksKey
      ? "log in to the key service, or give sops your key, for example with SOPS_AGE_KEY_FILE"
      : "restore the file as sops wrote it; documents that were encrypted one by one need a file each",
  });
}

export function asText(bytes: Buffer, where: string): string {
  if (isUtf8(bytes)) return bytes.toString();
  throw new AppError("malformed", "the value is not text in UTF-8", {
    where,
    fix: "put a binary file into a Secret that SOPS encrypts, as docs/bundles/secrets.md shows for a keystore",
  });
}

/**
 * Parses YAML or JSON, and returns the documents that are objects. Numbers and booleans stay text,
 * as they are written.
 */
export function parseQuietly(text: string, where: string): Record<string, unknown>[] {
  const options = { schema: "failsafe", merge: true, uniqueKeys: false, logLevel: "error" } as const;
  try {
    return parseAllDocuments(text, { ...options, customTags: ["null"] })
      .map((document) => {
        if (document.errors[0] !== undefined) throw document.errors[0];
        return document.toJS();
      })
      .filter(isJsonObject);
  } catch {
    // The parser's message would quote the line.
    throw new AppError("malformed", "the decrypted text is not valid YAML", {
      where,
      fix: "correct it with `sops edit`",
    });
  }
}
