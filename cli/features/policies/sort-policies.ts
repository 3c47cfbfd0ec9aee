/** This file decides which tool gets each file among the policies. */
import { posix } from "node:path";
import { isJsonObject, type JsonObject } from "../../../shared/kubernetes/kube-object.ts";
import { readYamlAsKubectl } from "../../../shared/yaml/yaml-documents.ts";
import type { ErrorList } from "../../build/error-list.ts";
import { isForKyverno, type KyvernoDocument } from "./kyverno-policies.ts";
import type { PolicyFiles } from "./policy-files.ts";
import type { DataFile, PolicyFile, Unused } from "./policy-tool.ts";

const OF_TEST = "samples of a test";

export interface Policies {
  folder: string;
  rego: PolicyFile[];
  data: DataFile[];
  kyverno: KyvernoDocument[];
}

export interface SortedPolicies {
  policies: Policies;
  /** These exceptions, values and data belong to the tests of policies. Skerry 0.5.0 used them. */
  samples: Pick<Policies, "data" | "kyverno">;
  unused: Unused[];
  warnings: string[];
}

/** A file that cannot be read is added to `errors`, and no tool gets it. */
export async function sortPolicies(
  folder: string,
  { files, tests, others }: PolicyFiles,
  errors: ErrorList,
): Promise<SortedPolicies> {
  const rego = files.filter(({ path }) => path.endsWith(".rego"));
  const sorted: SortedPolicies = {
    policies: { folder, rego, data: [], kyverno: [] },
    samples: { data: [], kyverno: [] },
    unused: others.map((where) => ({ where, reason: "hidden, a test, or not YAML, JSON or Rego" })),
    warnings: [],
  };
  const isSample = sampleFinder(folder, [...tests, ...files.filter(({ text }) => /^kind: Test\s*$/m.test(text))]);
  const testFolders = new Set(
    tests.flatMap(({ path }) => (path.endsWith("/kyverno-test.yaml") ? posix.dirname(path) : [])),
  );
  for (const file of files.filter((each) => !rego.includes(each))) {
    const { path, text } = file;
    const documents = await errors.attempt(() => readYamlAsKubectl(text, path).documents, null);
    if (documents?.length === 0) sorted.unused.push({ where: path, reason: "empty" });
    for (const { value, lineOf } of documents ?? []) {
      const [object, where] = [isJsonObject(value) ? value : {}, `${path}:${lineOf("")}`];
      const role = roleOf(object, posix.dirname(path) === folder);
      const isData = role === "data" && rego.length > 0 && !testFolders.has(posix.dirname(path));
      if (role !== "policy" && isSample(path)) {
        sorted.unused.push({ where: role === "setting" ? where : path, reason: OF_TEST });
        if (role === "setting" && object["kind"] !== "Context") sorted.samples.kyverno.push({ where, object });
        if (isData) sorted.samples.data.push({ ...file, value });
      } else if (role === "policy" || role === "setting") sorted.policies.kyverno.push({ where, object });
      else if (isData) sorted.policies.data.push({ ...file, value });
      else if (mayBeMeantToRun(object)) sorted.warnings.push(`${where}: ${whyNoEffect(object, folder)}`);
      else sorted.unused.push({ where: path, reason: "neither a policy nor data for Rego" });
    }
  }
  return sorted;
}

/** A setting is a document of Kyverno that changes what its policies decide. */
function roleOf(object: JsonObject, isAtTop: boolean): "policy" | "setting" | "data" | "other" {
  const { apiVersion, kind } = object;
  if (isForKyverno(object)) return kind === "PolicyException" ? "setting" : "policy";
  const isContext = kind === "Context" && String(apiVersion).startsWith("cli.kyverno.io/");
  if (isAtTop && (kind === "Values" || isContext)) return "setting";
  return apiVersion === undefined ? "data" : "other";
}

/** A file is a sample if a test names it, or if it is in a subfolder that has a test. */
function sampleFinder(folder: string, tests: readonly PolicyFile[]): (path: string) => boolean {
  const named = new Set(
    tests.flatMap(({ path, text }) => text.split(/[\s,"'[\]{}]+/).map((word) => posix.join(path, "..", word))),
  );
  const folders = tests.map(({ path }) => posix.dirname(path)).filter((each) => each !== folder);
  return (path) => named.has(path) || /_test\.\w+$/.test(path) || folders.some((each) => path.startsWith(`${each}/`));
}

/** Collections of policies also have descriptions and lists of files, which need no warning. */
function mayBeMeantToRun(object: JsonObject): boolean {
  const { kind = "Kustomization" } = object;
  return kind !== "Kustomization" || Object.keys(object).some((key) => /^(?:spec|patches|namespace$)/.test(key));
}

function whyNoEffect({ kind }: JsonObject, folder: string): string {
  return kind === "Values" || kind === "Context"
    ? `this file has no effect, because Kyverno only gets the ${kind} directly in ${folder}/`
    : "this is not a Kyverno policy, so it has no effect";
}
