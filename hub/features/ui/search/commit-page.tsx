import type { CommitList, CommitView } from "../../../../shared/contract/api/commits.ts";
import { rolloutHref, runHref, sitesHref } from "../../../../shared/findings/status/links.ts";
import { commitSentence, commitStageText } from "../../../../shared/texts/commit-text.ts";
import type { Label } from "../../../../shared/texts/labels.ts";
import { Bar } from "../parts/bar.tsx";
import { ListTable } from "../parts/list-table.tsx";
import { PageTitle } from "../parts/page-title.tsx";
import { SiteChips } from "../parts/site-link.tsx";
import { Loading, Notice, Refused } from "../parts/states.tsx";
import { Headline } from "../parts/summary.tsx";
import { useHub } from "../state/hub-answer.ts";

/** Says how far a commit has come, and when it can be everywhere. */
export function CommitPage({ id }: { id: string }) {
  const { data, refusal } = useHub<CommitList>(`/api/v1/commits?search=${encodeURIComponent(id)}`);
  const [commit] = data?.commits ?? [];
  const now = Date.parse(data?.now ?? "");
  return (
    <>
      <PageTitle title={commit?.subject ?? "Commit"} above={<a href="/applications">Applications</a>}>
        <p class="facts">
          Commit <code>{(commit?.id ?? id).slice(0, 10)}</code>
          {commit && ` by ${commit.author}`}
        </p>
      </PageTitle>
      {refusal === null ? data === null && <Loading what="the commit" /> : <Refused refusal={refusal} />}
      {data !== null && commit === undefined && (
        <Notice title="The hub does not know this commit">
          It is not on <code>main</code> of the fleet repository, or you may not see it.
        </Notice>
      )}
      {commit && <Headline sign={{ text: commitSentence(commit, now), ...signOf(commit) }} />}
      {commit && commit.stages.length > 0 && (
        <ListTable columns={["Rollout", "Progress", "State", "Reached"]}>
          {commit.stages.map((stage) => (
            <tr key={stage.rollout}>
              <th scope="row">
                <a href={stage.run === undefined ? rolloutHref(stage.rollout) : runHref({ ...stage, id: stage.run })}>
                  {stage.rollout}
                </a>
              </th>
              <td class="progress">
                <Bar
                  total={stage.of}
                  parts={[
                    { tone: stage.state === "stopped" ? "warn" : "good", count: stage.sites },
                    { tone: "bad", count: stage.failed ?? 0 },
                  ]}
                />
              </td>
              <td>{commitStageText(stage, now)}</td>
              <td>
                <SiteChips
                  first={stage.first ?? []}
                  count={stage.sites}
                  href={sitesHref({ find: `commit:${commit.id.slice(0, 10)}/${stage.rollout}` })}
                />
              </td>
            </tr>
          ))}
        </ListTable>
      )}
    </>
  );
}

function signOf({ stages }: CommitView): Pick<Label, "tone" | "icon"> {
  if (stages.some(({ state, failed }) => failed && state !== "done")) return { tone: "bad", icon: "cross" };
  const needsPerson = ({ state, failed, waitsFor }: CommitView["stages"][number]): boolean =>
    state === "stopped" || failed !== undefined || ["person", "approval", "sites"].includes(waitsFor?.kind ?? "");
  if (stages.some(needsPerson)) return { tone: "warn", icon: "bang" };
  const isDone = stages.length > 0 && stages.every(({ state }) => state === "done");
  return isDone ? { tone: "good", icon: "check" } : { tone: "moving", icon: "clock" };
}
