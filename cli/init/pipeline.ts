/** This file writes a pipeline that plans pull requests and applies `main`. */
import { join } from "node:path";
import { AppError } from "../../shared/errors.ts";
import type { CliContext } from "../context.ts";
import { readTextOrEmpty, writeJournaled } from "../sign/signed-files.ts";
import { GITHUB } from "./github-pipeline.ts";
import { GITLAB } from "./gitlab-pipeline.ts";
import type { PipelineTemplate } from "./pipeline-steps.ts";

export const PIPELINES = ["github", "gitlab"] as const;
export type PipelineKind = (typeof PIPELINES)[number];

const TEMPLATES: Readonly<Record<PipelineKind, PipelineTemplate>> = { github: GITHUB, gitlab: GITLAB };
const POLICY_TOOLS = "If the repository has policies, install kyverno or conftest in each job.";

/**
 * Never replaces a file. A person commits the pipeline, because it fails until its secrets are set.
 */
export async function writePipeline(
  context: CliContext,
  repository: string,
  kind: PipelineKind,
  dryRun: boolean,
): Promise<void> {
  const { file, text, todo } = TEMPLATES[kind];
  const write = async (path: string, content: string) => {
    if (!dryRun) await writeJournaled(join(repository, path), content, context.journal);
    context.print(`${dryRun ? "would write" : "wrote"} ${path}`);
  };
  const present = await readTextOrEmpty(join(repository, file));
  if (present !== "" && present !== text) {
    throw new AppError("usage", "the file exists, with other content", {
      where: file,
      fix: "delete it to get a new one",
    });
  }
  await write(file, text);
  if (kind === "gitlab") {
    const include = `include: [{ local: ${file} }]`;
    const main = await readTextOrEmpty(join(repository, ".gitlab-ci.yml"));
    if (main === "") await write(".gitlab-ci.yml", `${include}\n`);
    else if (!main.includes(file)) context.print(`Add to .gitlab-ci.yml: ${include}`);
  }
  context.print(todo, POLICY_TOOLS, "Then commit and push. From then on, each person who can change main can deploy.");
}
