import { type CommitView, commitList } from "../../../shared/contract/api/commits.ts";
import { AppError } from "../../../shared/errors.ts";
import { type OutputOption, wantsData } from "../../../shared/output/option.ts";
import { commitSentence, commitStageText } from "../../../shared/texts/commit-text.ts";
import { atTime } from "../../../shared/texts/time-text.ts";
import type { CliContext } from "../../context.ts";
import { HubClient, type HubOptions } from "../../hub-client.ts";
import { siteIdAtHub } from "../../inspect/site-names.ts";
import { waitForMain } from "../../inspect/wait-for-main.ts";

export interface CommitOptions extends HubOptions, OutputOption {
  commit?: string;
  site?: string;
}

/** Says where the commits with this hash or these words are, and when they can be everywhere. */
export async function printCommits(context: CliContext, search: string, options: CommitOptions): Promise<void> {
  const hub = new HubClient(context, options);
  await waitForMain(context, hub, { concern: "any commit" });
  const site = options.site && (await siteIdAtHub(hub, options.site));
  const { commits, now } = await hub.get(commitList, "/api/v1/commits", { search, site });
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
      site ? siteSentences(commit, site, Date.parse(now)) : [],
    );
    context.printDetails(stages.map((stage) => [`  ${stage.rollout}`, commitStageText(stage, Date.parse(now))]));
  }
}

/** A commit can change several bundles, and the site gets each from its own rollout. */
function siteSentences({ stages }: CommitView, site: string, now: number): string[] {
  const sentences = stages.flatMap(({ bundle, state, atSite }) => {
    if (atSite === undefined) return [];
    const { hasIt, wave, startsAt } = atSite;
    if (hasIt) return `${site} runs it in ${bundle}.`;
    if (state === "stopped" || state === "absent")
      return `${site} does not get it with the present version of ${bundle}.`;
    const where = wave === undefined ? "" : `, in wave "${wave}"`;
    if (startsAt !== undefined && Date.parse(startsAt) > now)
      return `${site} gets it in ${bundle} ${atTime(startsAt, now)} at the earliest${where}.`;
    const show = `\`skerry site show ${site}\` says what it waits for.`;
    return `${site} does not run it in ${bundle} yet, and the hub knows no time for that. ${show}`;
  });
  return sentences.length === 0 ? [`${site} is in no rollout that brings this commit.`] : sentences;
}
