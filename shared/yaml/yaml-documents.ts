import { type Event, parseEvents, YAMLException } from "js-yaml";
import { AppError } from "../errors.ts";
import { MANIFEST_MAX_BYTES } from "../files/file-size.ts";
import { hasNoBreakSpace, NO_BREAK_SPACE } from "./no-break-space.ts";
import { YAML_MAX_DEPTH } from "./yaml-alias.ts";
import { type YamlDialect, type YamlDocument, YamlReader, type YamlWarning } from "./yaml-reader.ts";

/** The size limit for configuration files, rollout files and similar files. */
const YAML_MAX_BYTES = 1024 * 1024;
/** Limits the time that `parseYamlEvents` spends on parsing a text again. */
const REPARSED_MAX_BYTES = 64 * 1024 * 1024;

/**
 * Returns the non-empty documents of a configuration file. Refuses anchors, aliases, tags, and text
 * that YAML 1.1 and 1.2 read differently. Throws `too-large`, `malformed` or `unsupported`, each
 * with `file:line`.
 */
export function readYamlDocuments(text: string, file: string): YamlDocument[] {
  return documentsOf(read(text, file, "strict"));
}

/**
 * Reads the non-empty documents in a file of Kubernetes objects as kubectl does, whose behaviour is
 * recorded in `test/golden/yaml`. Returns a warning for each text that YAML 1.2 reads differently.
 * Refuses what kubectl would silently drop or overwrite.
 */
export function readYamlAsKubectl(text: string, file: string): { documents: YamlDocument[]; warnings: YamlWarning[] } {
  const reader = read(text, file, "kubectl");
  refuseKubectlLines(text, file);
  return { documents: documentsOf(reader), warnings: reader.warnings };
}

function read(text: string, file: string, dialect: YamlDialect): YamlReader {
  const size = Buffer.byteLength(text);
  const maxBytes = dialect === "strict" ? YAML_MAX_BYTES : MANIFEST_MAX_BYTES;
  if (size > maxBytes) {
    throw new AppError("too-large", `${size} bytes of YAML, the limit is ${maxBytes}`, { where: file });
  }
  const parsed = parseYamlEvents(text, file, dialect);
  return new YamlReader(parsed.text, file, parsed.events, dialect);
}

/**
 * The parser requires white space in two places where kubectl does not: before the `#` of a comment
 * and, in manifests, before the lines of a list or mapping in brackets. If a line fails for this
 * reason, the space is inserted and the text is parsed again.
 */
export function parseYamlEvents(text: string, file: string, dialect: YamlDialect): { text: string; events: Event[] } {
  const lines = text.split("\n");
  const deepestIndent = lines.reduce((most, line) => Math.max(most, line.length - line.trimStart().length), 0);
  for (let retries = Math.floor(REPARSED_MAX_BYTES / (text.length + 1)); ; retries--) {
    const spaced = lines.join("\n");
    try {
      return { text: spaced, events: parseEvents(spaced, { filename: file, maxDepth: YAML_MAX_DEPTH }) };
    } catch (cause) {
      if (!(cause instanceof YAMLException)) throw cause;
      const { line: index = -1, column = 0 } = cause.mark ?? {};
      const line = lines[index] ?? "";
      if (retries > 0 && /^["'\]}]#/.test(line.slice(column - 1))) {
        lines[index] = `${line.slice(0, column)} ${line.slice(column)}`;
      } else if (
        retries > 0 &&
        dialect === "kubectl" &&
        /deficient indentation/.test(cause.reason) &&
        !/^(?:---|\.\.\.)/.test(line)
      ) {
        lines[index] = `${" ".repeat(deepestIndent + 1)}${line}`;
      } else throw yamlError(cause, lines, file);
    }
  }
}

function documentsOf(reader: YamlReader): YamlDocument[] {
  const documents: YamlDocument[] = [];
  for (let next = reader.nextDocument(); next !== undefined; next = reader.nextDocument()) {
    if (next.value !== null) documents.push(next);
  }
  return documents;
}

function yamlError({ reason, mark }: YAMLException, lines: readonly string[], file: string): AppError {
  // The parser quotes the names of aliases and tags, which may be parts of a password.
  const subcode = /\b(?:alias|tag) /.test(reason) ? "quotes-input" : undefined;
  const notYaml = (where: string): AppError => new AppError("malformed", `not YAML: ${reason}`, { where, subcode });
  if (mark === undefined) return notYaml(file);
  // The parser treats a no-break space as a letter, and fails only some lines later.
  const index = lines.slice(0, mark.line + 1).findLastIndex((line) => hasNoBreakSpace(line));
  if (index === -1) return notYaml(`${file}:${mark.line + 1}`);
  return new AppError("malformed", NO_BREAK_SPACE.message, { where: `${file}:${index + 1}`, fix: NO_BREAK_SPACE.fix });
}

/**
 * Before it parses any YAML, kubectl splits a file at lines that begin with `---`. It also ends
 * lines at the additional line breaks of YAML 1.1.
 */
function refuseKubectlLines(text: string, file: string): void {
  text.split("\n").forEach((line, index) => {
    const where = `${file}:${index + 1}`;
    if (/^---(?!\s*(?:#|$))/.test(line)) {
      const fix = "start a new line after `---`";
      throw new AppError("malformed", "kubectl does not accept text after `---`", { where, fix });
    }
    const [ending] = /[\u0085\u2028\u2029]/.exec(line) ?? [];
    if (ending !== undefined) {
      const code = ending.charCodeAt(0).toString(16).padStart(4, "0");
      const fix = `write it as \\u${code} between double quotes`;
      throw new AppError("unsupported", `kubectl ends the line at U+${code.toUpperCase()}`, { where, fix });
    }
  });
}
