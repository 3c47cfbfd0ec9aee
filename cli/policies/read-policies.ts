/** This file reads the folder `policies/`, and decides which tool gets each file. */
import { dirname } from "node:path";
import { AppError } from "../../shared/errors.ts";
import { listFolder } from "../../shared/files/list-folder.ts";
import { isJsonObject, type JsonObject } from "../../shared/kubernetes/kube-object.ts";
import { readYamlAsKubectl } from "../../shared/yaml/yaml-documents.ts";
import type { ErrorList } from "../build/error-list.ts";
import { filesAt, type Repository, readTexts } from "../git/repository.ts";
import { runGit } from "../git/run-git.ts";
import { writeWorkTree } from "../git/write-commit.ts";

export const POLICIES_FOLDER = "policies";

/** A kind counts even under a misspelt `apiVersion`, so that the mistake is reported. */
const KYVERNO_KIND = /^(?:(?:Cluster|(?:Namespaced)?Validating)?Policy|PolicyException)$/;
const KYVERNO_API = /^(?:policies\.)?kyverno\.io\//;

export interface PolicyFile {
  path: string;
  text: string;
}

export interface KyvernoDocument {
  /** This is `file:line`. */
  where: string;
  object: JsonObject;
}

export interface Policies {
  rego: PolicyFile[];
  /** Rego rules read these files as `data`. */
  data: PolicyFile[];
  kyverno: KyvernoDocument[];
  warnings: string[];
}

/** Only a check may use the work tree. Otherwise an edit that nobody sees could allow a release. */
export type PolicySource = "commit" | "work tree";

export async function readPolicies(repository: Repository, from: PolicySource, errors: ErrorList): Promise<Policies> {
  const files = await readPolicyFiles(repository, from);
  const rego = files.filter(({ path }) => path.endsWith(".rego"));
  const policies: Policies = { rego, data: [], kyverno: [], warnings: [] };
  const testFolders = new Set(files.flatMap(({ path }) => (path.endsWith("/kyverno-test.yaml") ? dirname(path) : [])));
  for (const file of files.filter((each) => !rego.includes(each))) {
    const { path, text } = file;
    for (const { value, lineOf } of await errors.attempt(() => readYamlAsKubectl(text, path).documents, [])) {
      const [object, where] = [isJsonObject(value) ? value : {}, `${path}:${lineOf("")}`];
      const { apiVersion, kind } = object;
      const isValues = kind === "Values" && dirname(path) === POLICIES_FOLDER;
      if (KYVERNO_API.test(String(apiVersion)) || KYVERNO_KIND.test(String(kind)) || isValues) {
        policies.kyverno.push({ where, object });
      } else if (testFolders.has(dirname(path))) continue;
      else if (apiVersion === undefined && rego.length > 0) policies.data.push(file);
      else if (mayBeMeantToRun(object))
        policies.warnings.push(`${where}: this is not a Kyverno policy, so it has no effect`);
    }
  }
  return policies;
}

/** Collections of policies also have descriptions and lists of files, which need no warning. */
function mayBeMeantToRun(object: JsonObject): boolean {
  const { kind = "Kustomization" } = object;
  return kind !== "Kustomization" || Object.keys(object).some((key) => /^(?:spec|patches)/.test(key));
}

/** Hidden folders and `_test.rego` hold the tests of policies. */
function isPolicyFile(path: string): boolean {
  return /\.(?:rego|ya?ml|json)$/.test(path) && !/\/\.|_test\.rego$/.test(path);
}

async function readPolicyFiles(repository: Repository, from: PolicySource): Promise<PolicyFile[]> {
  const { folder, commit } = repository;
  const list = async (...args: string[]): Promise<string[]> =>
    (await runGit(folder, [...args, "--", POLICIES_FOLDER])).toString().split("\0").filter(Boolean);
  const isOnDisk = (await listFolder(folder)).includes(POLICIES_FOLDER);
  if (!isOnDisk && (await list("ls-tree", "-z", commit)).length === 0) return [];
  const status = await list("status", "--porcelain", "-z", "--no-renames", "--untracked-files=all", "--ignored");
  const changed = status.filter(isPolicyFile);
  const ignored = changed.find((line) => line.startsWith("!!"));
  if (ignored !== undefined) {
    throw new AppError("config", "Git ignores this policy", { where: ignored.slice(3), fix: "correct .gitignore" });
  }
  if (from === "commit" && changed[0] !== undefined) {
    throw new AppError("config", "the policies have uncommitted changes", {
      where: changed[0].slice(3),
      fix: "commit or undo them; `skerry bundle check` tries them without a commit",
    });
  }
  const tree = status.some((line) => !line.startsWith("!!"))
    ? await writeWorkTree(repository, POLICIES_FOLDER)
    : commit;
  const link = (await list("ls-tree", "-r", "-z", tree)).find((line) => !line.startsWith("100"));
  if (link !== undefined) {
    throw new AppError("unsupported", "policies cannot be in a submodule or behind a symbolic link", {
      where: link.slice(link.indexOf("\t") + 1),
      fix: "commit the files themselves, for example with `git subtree`",
    });
  }
  const files = await filesAt(folder, tree, `${POLICIES_FOLDER}/`);
  return readTexts(
    folder,
    files.filter(({ path }) => isPolicyFile(path)),
  );
}
