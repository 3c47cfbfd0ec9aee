/** This file defines the settings of bundle.yaml that describe charts. */
import * as z from "zod/mini";
import { dnsLabel, type LabelSelector, textPattern } from "../../../shared/contract/documents/schema-types.ts";
import { AppError } from "../../../shared/errors.ts";
import { copiedFolder, type GitSource, gitFolder, gitSource } from "./git-source.ts";

/** This is Helm's own rule for release names. */
export const releaseName = textPattern(
  "must be the name of a Helm release: at most 53 letters in lower case, digits, `-` and `.`",
  /^[a-z0-9](?:[a-z0-9.-]{0,51}[a-z0-9])?$/,
);

export const chartVersion = textPattern(
  'must be a version or a range, as in 6.7.1 or "6.x"',
  /^[\w<>=~^*!][\w<>=~^*!|,.+ -]*$/,
);

/** These are the same fields as those of a dependency in Chart.yaml. */
export const repositoryChart = z.strictObject({
  repository: textPattern(
    "must begin with https:// or oci://, and have no login: Helm uses its own logins",
    /^(?:(?:https|oci):\/\/[^\s/@]+|http:\/\/(?:localhost|127\.0\.0\.1|\[::1\])(?::\d+)?)(?:\/\S*)?$/,
  ),
  name: textPattern("must be the name of a chart, without its repository", /^[A-Za-z0-9][\w.-]*$/),
  version: chartVersion,
});

export type RepositoryChart = z.infer<typeof repositoryChart>;

export const chartKeys = z.strictObject({
  helm: z.union(
    [z.string(), repositoryChart, gitFolder],
    "must be a folder, { repository, name, version } or { git, tag, path }",
  ),
  releaseName,
  namespace: dnsLabel,
  values: z.optional(z.union([z.string(), z.array(z.string())], "must be a file, or a list of files")),
  /** Names the hooks to leave out. `*` matches any part of a name. */
  skipHooks: z.optional(
    z.array(textPattern("must be the name of a hook's object as in test-*, without its namespace", /^[^/]+$/)),
  ),
});

export interface ValuesFile {
  /** The path is relative to bundle.yaml. */
  file: string;
  /** Says where bundle.yaml names the file. */
  where: string;
}

export interface HelmContent {
  /** This is the JSON pointer to the chart's settings in bundle.yaml. */
  at: string;
  /** A folder is relative to bundle.yaml. */
  chart: string | RepositoryChart;
  /** This is set if the folder is a copy from another Git repository. */
  git?: GitSource;
  releaseName: string;
  /** These files apply to all sites. A later file takes priority. */
  values: readonly ValuesFile[];
  /** These files apply to some sites, after the files for all sites. */
  groupValues: readonly (ValuesFile & { sites: LabelSelector })[];
  namespace: string;
  /** Lists the sites' custom APIs, or is undefined if bundle.yaml does not say. */
  apiVersions: readonly string[] | undefined;
  kubeVersion: string | undefined;
  skipHooks: readonly string[];
}

type ChartKeys = z.infer<typeof chartKeys>;
type ContentKeys = { [Key in keyof ChartKeys]?: ChartKeys[Key] | undefined } & {
  charts?: ChartKeys[] | undefined;
  apiVersions?: string[] | undefined;
  kubeVersion?: string | undefined;
};

/**
 * Returns the single chart of `content`, or the charts in its list. `groupValues` has the values
 * files of all charts.
 */
export function chartsOf(
  { charts, apiVersions, kubeVersion, ...own }: ContentKeys,
  bundle: string,
  groupValues: readonly (HelmContent["groupValues"][number] & { releaseName?: string | undefined })[],
  where: (pointer: string) => string,
): HelmContent[] {
  const refuse = (message: string, pointer: string) => new AppError("schema", message, { where: where(pointer) });
  const entries = charts?.map((keys, index) => ({ keys, at: `/content/charts/${index}` })) ?? [];
  const [ownKey] = Object.keys(own);
  if (charts !== undefined && ownKey !== undefined) {
    throw refuse("must stand in an entry of `charts`", `/content/${ownKey}`);
  }
  if (own.helm !== undefined) {
    const { helm, namespace } = own;
    if (namespace === undefined) throw refuse("needs `namespace`: the chart is rendered for it", "/content/helm");
    entries.push({ keys: { ...own, helm, namespace, releaseName: own.releaseName ?? bundle }, at: "/content" });
  }
  const names = entries.map(({ keys }) => keys.releaseName);
  const twice = entries.find(({ keys }, index) => names.indexOf(keys.releaseName) < index);
  if (twice !== undefined) throw refuse("another chart has this name already", `${twice.at}/releaseName`);
  const onlyName = names.length === 1 ? names[0] : undefined;
  const stray = groupValues.find((each) => !names.includes(each.releaseName ?? onlyName ?? ""));
  if (stray !== undefined) {
    throw new AppError("schema", `needs the \`releaseName\` of its chart: ${names.join(" or ")}`, {
      where: stray.where,
    });
  }
  return entries.map(({ keys: { helm, values = [], skipHooks = [], ...keys }, at }) => ({
    ...keys,
    at,
    ...chartOf(helm, keys.releaseName, `${at}/helm`, where),
    values: [values].flat().map((file, index) => {
      const location = where(Array.isArray(values) ? `${at}/values/${index}` : `${at}/values`);
      return { file: valuesPath(file, location), where: location };
    }),
    groupValues: groupValues.filter((each) => (each.releaseName ?? onlyName) === keys.releaseName),
    apiVersions,
    kubeVersion,
    skipHooks,
  }));
}

function chartOf(
  helm: ChartKeys["helm"],
  release: string,
  pointer: string,
  where: (pointer: string) => string,
): Pick<HelmContent, "chart" | "git"> {
  if (typeof helm === "string") return { chart: pathInBundle(helm, where(pointer)) };
  if ("repository" in helm) return { chart: { ...helm, repository: helm.repository.replace(/\/+$/, "") } };
  const git = gitSource(helm, { by: "helm", name: `chart-${release}`, pointer });
  return { chart: copiedFolder(git), git };
}

/** `.` is the folder of bundle.yaml itself. */
export function pathInBundle(text: string, where: string): string {
  const path = text.replace(/^\.\//, "").replace(/\/$/, "");
  if (path === "." || path.split("/").every((part) => /^[A-Za-z0-9_][A-Za-z0-9_.-]*$/.test(part))) return path;
  throw new AppError("schema", "must be a path inside the folder of bundle.yaml, such as `manifests`", { where });
}

/** Bundles can share a values file, so its path may begin with `../`. */
export function valuesPath(text: string, where: string): string {
  const [parents = ""] = /^(?:\.\.\/)*/.exec(text) ?? [];
  return parents + pathInBundle(text.slice(parents.length), where);
}

/** Turns the path of a shared file into one that stays below the folder in which it is used. */
export function withoutParents(path: string): string {
  return path.replaceAll(/\.\.\//gy, "_/");
}
