import { AppError } from "../../../shared/errors.ts";
import { formatRef, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { withDetails } from "../../error-details.ts";
import { combineErrors } from "../error-list.ts";
import { formatYamlWarning, type ObjectFile, readManifests } from "./manifests.ts";
import { withoutQuotedValues } from "./quoted-values.ts";

/** Holds the output of kustomize or Helm. */
export interface ToolOutput {
  /** `path` leads the user to the source of a document. */
  documents: { path: string; text: string }[];
  warnings: string[];
}

/** A line that begins with `---` always ends a YAML document, and cannot be part of a value. */
export function splitDocuments(text: string): string[] {
  return text.split(/^---(?=\s|$)/m).filter((document) => /^[^#\s]/m.test(document));
}

/** Locations name the object instead of a line, because the user cannot see the rendered text. */
export function parseToolOutput(
  { documents, warnings }: ToolOutput,
  where: string,
): { files: ObjectFile[]; faults: AppError[]; warnings: string[] } {
  const manifests = readManifests(documents);
  const { faults } = manifests;
  const files = manifests.files.map((file) => {
    const title = `${withoutLine(file.where(""))} ${formatRef(refOf(file.object))}`;
    return { ...file, where: (pointer: string) => `${title} ${pointer}`.trimEnd() };
  });
  // Nobody can edit a chart's archive, and Helm reads its text as the build does.
  const yamlWarnings = manifests.warnings
    .filter((warning) => !warning.where.includes(".tgz/"))
    .map((warning) => formatYamlWarning({ ...warning, where: withoutLine(warning.where) }));
  if (files.length > 0) return { files, faults, warnings: [...warnings, ...yamlWarnings] };
  if (faults.length > 0) throw combineErrors(faults);
  throw new AppError("config", "the rendered output has no Kubernetes object", { where });
}

function withoutLine(location: string): string {
  return location.replace(/:\d+$/, "");
}

/** Replaces temporary paths with the paths in the repository. */
export function stderrLines(text: string, content: string, path: string): string[] {
  return withRepositoryPaths(text, content, path)
    .split("\n")
    .flatMap((line) => (line.trim() === "" ? [] : [withoutQuotedValues(line.trim())]));
}

/** Returns a tool's error with the paths in the repository instead of the temporary paths. */
export function toolError(error: unknown, content: string, path: string, where: string): unknown {
  const message = withRepositoryPaths(error instanceof Error ? error.message : "", content, path);
  const fix = "correct the error; a build can only use files of the fleet repository";
  return withDetails(error, { message: withoutQuotedValues(message), where, fix });
}

function withRepositoryPaths(text: string, content: string, path: string): string {
  return text.replaceAll(content, path).replaceAll(content.slice(0, -path.length), "");
}
