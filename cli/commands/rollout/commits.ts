import { commitList } from "../../../shared/contract/api/commits.ts";
import { AppError } from "../../../shared/errors.ts";
import { type OutputOption, wantsData } from "../../../shared/output/option.ts";
import { commitSentence, commitStageText } from "../../../shared/texts/commit-text.ts";
import type { CliContext } from "../../context.ts";
import { HubClient, type HubOptions } from "../../hub-client.ts";
import { waitForMain } from "../../inspect/wait-for-main.ts";

/** Says where the commits with this hash or these words are, and when they can be everywhere. */
export async function printCommits(
  context: CliContext,
  search: string,
  options: HubOptions & OutputOption,
): Promise<void> {
  const hub = new HubClient(context, options);
  await waitForMain(context, hub, { concern: "any commit" });
  const { commits, now } = await hub.get(commitList, "/api/v1/commits", { search });
  if (commits.length === 0) {
    throw new AppError("not-found", `the hub has read no commit of main that matches "${search}"`, {
      fix: "use the hash of the merge, or words of its title; a new merge appears after the hub's next poll",
    });
  }
  if (wantsData(options.output)) return context.printData(commits);
  for (const [index, commit] of commits.entries()) {
    const { id, subject, author, stages } = commit;
    context.print(
      index === 0 ? [] : "",
      `${id.slice(0, 9)} ${subject} (${author})`,
      commitSentence(commit, Date.parse(now)),
    );
    context.printDetails(stages.map((stage) => [`  ${stage.rollout}`, commitStageText(stage, Date.parse(now))]));
  }
}
