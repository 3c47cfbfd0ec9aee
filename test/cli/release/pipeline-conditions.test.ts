/** These tests ask which jobs of the generated pipelines an event starts. */
import { posix } from "node:path";
import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { GITHUB } from "../../../cli/init/github-pipeline.ts";
import { GITLAB } from "../../../cli/init/gitlab-pipeline.ts";

interface HostEvent {
  kind: "pull_request" | "push" | "schedule" | "merge_group";
  /** For a pull request, this is the branch into which it is to be merged. */
  branch: string;
  editsSite?: boolean;
  signsSites?: "true" | "with-approval";
  /** Says what the pushed commit does with the first signature of a version. */
  signature?: "adds" | "deletes";
  secondSigner?: string;
}

/** The conditions of both hosts mean the same in JavaScript. */
function holds(condition: string, names: object): boolean {
  return Boolean(runInNewContext(condition.replace(/^\$\{\{(.*)\}\}$/, "$1"), names));
}

function jobsAtGitHub({ kind, branch, editsSite, signsSites, signature, secondSigner }: HostEvent): string[] {
  const { on, jobs } = parse(GITHUB.text);
  if (!(kind in on) || on[kind]?.branches?.includes(branch) === false) return [];
  const outputs = { differs: "", wait: "" };
  const vars = { SKERRY_SIGNS_SITES: signsSites ?? "", SKERRY_SECOND_SIGNER: secondSigner ?? "" };
  const names = { github: { event_name: kind }, vars, needs: { release: { outputs } }, cancelled: () => false };
  const compare = jobs.release.steps.find(({ id }: { id?: string }) => id === "compare");
  if (editsSite && holds(jobs.release.if, names) && holds(compare.if, names)) outputs.differs = "true";
  if (signature === "adds" && holds(jobs.release.if, names)) outputs.wait = "true";
  return Object.keys(jobs).filter((name) => holds(jobs[name].if, names));
}

function jobsAtGitLab({ kind, branch, editsSite, signsSites, signature, secondSigner }: HostEvent): string[] {
  const jobs: Record<string, { rules?: { if: string; changes?: string[]; exists?: string[] }[] }> = parse(GITLAB.text);
  const isRequest = kind === "pull_request";
  const names = {
    $CI_PIPELINE_SOURCE: isRequest ? "merge_request_event" : kind,
    $CI_COMMIT_BRANCH: isRequest ? null : branch,
    $CI_MERGE_REQUEST_TARGET_BRANCH_NAME: isRequest ? branch : null,
    $SKERRY_SIGNS_SITES: signsSites ?? null,
    $SKERRY_SECOND_SIGNER: secondSigner ?? null,
  };
  // A scheduled pipeline has no push to compare, so `changes` is always true there.
  const stored = "signatures/pos/bundle.json";
  const changed = [...(editsSite ? ["sites/s-1.yaml"] : []), ...(signature ? [stored] : [])];
  const matches = (files: string[], patterns?: string[]): boolean =>
    patterns?.some((pattern) => files.some((file) => posix.matchesGlob(file, pattern))) ?? true;
  const fits = ({ changes, exists }: { changes?: string[]; exists?: string[] }): boolean =>
    (kind === "schedule" || matches(changed, changes)) && matches(signature === "adds" ? [stored] : [], exists);
  return Object.entries(jobs)
    .filter(([, { rules }]) => rules?.some((rule) => holds(rule.if, names) && fits(rule)))
    .map(([name]) => name.replace("skerry-", ""));
}

const SITE = { editsSite: true, signsSites: "true" as const };

test.each<[HostEvent, string[]]>([
  [{ kind: "pull_request", branch: "main", ...SITE }, ["check"]],
  [{ kind: "pull_request", branch: "feature", ...SITE }, []],
  [{ kind: "push", branch: "feature", ...SITE }, []],
  [{ kind: "push", branch: "main", signsSites: "true" }, ["release"]],
  [{ kind: "push", branch: "main", editsSite: true }, ["release"]],
  [{ kind: "push", branch: "main", ...SITE }, ["release", "sites"]],
  [{ kind: "schedule", branch: "main", ...SITE }, ["sites", "catch-up"]],
  [{ kind: "push", branch: "main", ...SITE, signsSites: "with-approval" }, ["release", "sites"]],
  [{ kind: "schedule", branch: "main", ...SITE, signsSites: "with-approval" }, ["catch-up"]],
  [{ kind: "schedule", branch: "main" }, ["catch-up"]],
  [{ kind: "push", branch: "main", signature: "adds", secondSigner: "bob" }, ["release", "second"]],
  [{ kind: "push", branch: "main", signature: "deletes", secondSigner: "bob" }, ["release"]],
  [{ kind: "push", branch: "main", secondSigner: "bob" }, ["release"]],
  [{ kind: "push", branch: "main", signature: "adds" }, ["release"]],
  [{ kind: "pull_request", branch: "main", signature: "adds", secondSigner: "bob" }, ["check"]],
  [{ kind: "schedule", branch: "main", signature: "adds", secondSigner: "bob" }, ["catch-up"]],
])("%j starts the jobs %j", (event, jobs) => {
  expect({ github: jobsAtGitHub(event), gitlab: jobsAtGitLab(event) }).toEqual({ github: jobs, gitlab: jobs });
});

test("GitHub's merge queue gets its required check, and no key", () => {
  expect(jobsAtGitHub({ kind: "merge_group", branch: "main", ...SITE })).toEqual(["check"]);
});

test("each action is pinned by its hash", () => {
  expect(GITHUB.text.match(/uses: \S+/g)?.filter((line) => !/@[0-9a-f]{40}$/.test(line))).toEqual([]);
});

test("no job with a signing key restores a cache, or installs from the folder of one", () => {
  const hasKey = (job: object): boolean => /SKERRY_(?:RELEASE|SECOND|SITE)_KEY/.test(JSON.stringify(job));
  const atGitHub = Object.values<{ steps: { uses?: string }[] }>(parse(GITHUB.text).jobs).filter(hasKey);
  const all = parse(GITLAB.text);
  // The project's own pipeline may give every job a cache by default.
  const resolved = (name?: string): object =>
    name === undefined ? { cache: "default" } : { ...resolved(all[name].extends), ...all[name] };
  const atGitLab = Object.keys(all).map(resolved).filter(hasKey);
  expect([atGitHub.length, atGitLab.length]).toEqual([4, 4]);
  expect(JSON.stringify([atGitHub, atGitLab])).not.toMatch(/actions\/cache|skerry-package/);
  for (const job of atGitLab) expect(job).toHaveProperty("cache", []);
  for (const { steps } of atGitHub)
    expect(steps.find(({ uses }) => uses?.includes("setup-node"))).toMatchObject({
      with: { "package-manager-cache": false },
    });
});
