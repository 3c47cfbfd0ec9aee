import { isCustomKind } from "../../../shared/kubernetes/health-checked-kinds.ts";
import type { ChartFiles } from "./chart-files.ts";

type Difference = readonly [use: RegExp, warning: string];

const CURRENT_TIME: Difference = [
  /(?<![\w.$])(?:now|ago)\b/,
  "the template uses the current time, so a later build may differ",
];
const OF_RELEASE = /\.Release\.(?:IsInstall|IsUpgrade|Revision)\b/;

/** These parts of a template give another result in a build than with `helm upgrade`. */
const DIFFERENT_IN_A_BUILD: readonly Difference[] = [
  CURRENT_TIME,
  [
    /(?<![\w.$])lookup\b/,
    "the template uses `lookup`, which finds nothing, because a build asks no cluster; if the chart needs the result, set it in the values",
  ],
  [
    OF_RELEASE,
    "each version is rendered as a first installation: .Release.IsInstall is always true, .Release.IsUpgrade false and .Release.Revision 1; check that the result is right for an upgrade, too",
  ],
];

const ACTION = /\{\{(?:-?\s*\/\*.*?\*\/\s*-?|(?:"(?:[^"\\\n]|\\.)*"|`[^`]*`|[^"`])*?)\}\}/gs;
const COMMENT_OR_TEXT = /\/\*.*?\*\/|"(?:[^"\\\n]|\\.)*"|`[^`]*`/gs;

/** Warns about the first line of each template that uses one of these parts. */
export function templateWarnings(files: ChartFiles, parts = DIFFERENT_IN_A_BUILD): string[] {
  const templates = [...files].filter(([path]) => /\/templates\/(?!tests\/)/.test(path) && !path.endsWith("NOTES.txt"));
  return templates.flatMap(([path, text]) => {
    const actions = [...text.matchAll(ACTION)].map(({ 0: action, index }) => ({
      index,
      code: action.replaceAll(COMMENT_OR_TEXT, (part) => " ".repeat(part.length)),
    }));
    return parts.flatMap(([use, warning]) => {
      const found = actions.find(({ code }) => use.test(code));
      if (found === undefined) return [];
      const line = text.slice(0, found.index + found.code.search(use)).split("\n").length;
      return [`${path}:${line}: ${warning}`];
    });
  });
}

export function mayDifferInUpgrade(files: ChartFiles): boolean {
  return [...files].some(([path, text]) => !path.endsWith("NOTES.txt") && OF_RELEASE.test(text));
}

export function usesTime(files: ChartFiles): boolean {
  return templateWarnings(files, [CURRENT_TIME]).length > 0;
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
