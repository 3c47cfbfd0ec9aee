/**
 * `helm template` compares only the names of a chart's dependencies with its folder `charts/`. An
 * update bot raises a version without touching that folder, and the old subchart would be signed.
 */
import { posix } from "node:path";
import satisfies from "semver/functions/satisfies.js";
import validRange from "semver/ranges/valid.js";
import { AppError } from "../../../shared/errors.ts";
import { objectsAt } from "../../../shared/kubernetes/kube-object.ts";
import { type ChartFiles, mappingIn } from "./chart-files.ts";

const DECLARATIONS = ["Chart.yaml", "requirements.yaml", "Chart.lock", "requirements.lock"];
const LENIENT = { loose: true, includePrerelease: true };

/** Returns an error for each dependency of which `charts/` has only other versions. */
export function staleSubcharts(files: ChartFiles, chart: string): AppError[] {
  const subcharts = [...files]
    .filter(([path]) => path === `${chart}/charts/${posix.basename(posix.dirname(path))}/Chart.yaml`)
    .map(([, text]) => mappingIn(text));
  const errors = new Map<unknown, AppError>();
  for (const file of DECLARATIONS.map((name) => `${chart}/${name}`)) {
    for (const { name, version, repository } of objectsAt(mappingIn(files.get(file)), "dependencies")) {
      // Helm separates conditions by commas. Without a repository, the subchart is no copy.
      const range = validRange(String(version).replaceAll(",", " "), LENIENT);
      if (range === null || !repository || errors.has(name)) continue;
      const present = subcharts.filter((each) => each["name"] === name).map((each) => String(each["version"]));
      if (present.length === 0 || present.some((each) => satisfies(each, range, LENIENT))) continue;
      const message = `the chart depends on ${name} ${version}, but its folder charts/ has ${present.join(" and ")}`;
      const fix = `run \`helm dependency update ${chart}\`, and commit the result`;
      errors.set(name, new AppError("config", message, { where: file, fix }));
    }
  }
  return [...errors.values()];
}
