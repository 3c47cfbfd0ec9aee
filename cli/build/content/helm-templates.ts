import { isCustomKind } from "../../../shared/kubernetes/health-checked-kinds.ts";
import type { ChartFiles } from "./chart-files.ts";

const CURRENT_TIME = /(?<![\w.$])(?:now|ago)\b/;
const ACTION = /\{\{(?:-?\s*\/\*.*?\*\/\s*-?|(?:"(?:[^"\\\n]|\\.)*"|`[^`]*`|[^"`])*?)\}\}/gs;
const COMMENT_OR_TEXT = /\/\*.*?\*\/|"(?:[^"\\\n]|\\.)*"|`[^`]*`/gs;

/** Blanks the comments and strings of an action, and keeps the rest in its place. */
export function codeOf(action: string): string {
  return action.replaceAll(COMMENT_OR_TEXT, (part) => " ".repeat(part.length));
}

export function usesTime(files: ChartFiles): boolean {
  const templates = [...files].filter(([path]) => /\/templates\/(?!tests\/)/.test(path) && !path.endsWith("NOTES.txt"));
  return templates.some(([, text]) => text.match(ACTION)?.some((action) => CURRENT_TIME.test(codeOf(action))));
}

/**
 * Helm's function `keys` returns a random order, in which a chart may then render its objects. For
 * such a chart, the objects of the same template and kind are sorted, so that a build can be
 * repeated. Other charts keep their order, which the file names of released bundles have.
 */
export function inFixedOrder(documents: string[], files: ChartFiles): string[] {
  const isRandom = [...files.values()].some((text) => /\{\{[^}\n]*(?<![\w.$])keys\b(?![^}\n]*sortAlpha)/.test(text));
  if (!isRandom) return documents;
  const groups = Map.groupBy(documents, (text) => text.match(/^(?:# Source|kind): .*/gm)?.join());
  return [...groups.values()].flatMap((group) => group.toSorted());
}

/** Changes each `{{ ... }}` of a template, and leaves the text between them. */
export function mapActions(template: string, change: (action: string) => string): string {
  return template.replaceAll(ACTION, change);
}

/** Returns the sorted custom APIs that templates check for with `.Capabilities.APIVersions.Has`. */
export function queriedApis(files: ChartFiles): string[] {
  const apis = [...files.values()].flatMap((text) =>
    [...text.matchAll(/\.APIVersions\.Has\s*\(?\s*["`]([^"`\s]+)["`]/g)].map(([, api = ""]) => api),
  );
  return [...new Set(apis)].filter(isCustomKind).toSorted();
}
