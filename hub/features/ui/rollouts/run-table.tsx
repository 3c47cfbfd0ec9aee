import type { RolloutDetails } from "../../../../shared/contract/api/rollout.ts";
import { runHref } from "../../../../shared/findings/status/links.ts";
import { resultLabel, runVersion } from "../../../../shared/texts/labels.ts";
import { TimeAgo } from "../parts/clock.tsx";
import { Badge } from "../parts/icon.tsx";
import { ListTable } from "../parts/list-table.tsx";
import { Prose } from "../parts/summary.tsx";
import { hrefWith, queryValue } from "../state/router.ts";

const MAX_ROWS = 10;
const ALL_ROWS = 100;

export function shownRuns(): number {
  return queryValue("runs") === "all" ? ALL_ROWS : MAX_ROWS;
}

/** Shows who rolled out which version and how the run ended, with the newest run first. */
export function RunTable({ rollout, runs }: { rollout: string; runs: RolloutDetails["runs"] }) {
  const maxRows = shownRuns();
  return (
    <>
      <ListTable columns={["Version", "Result", "Started", "By", "What happened"]}>
        {runs.slice(0, maxRows).map(({ id, phase, result, startedAt, startedBy, reason, words, ...run }) => (
          <tr key={id}>
            <th scope="row">
              <a href={runHref({ rollout, id })}>{run.recordsOnly ? run.version : runVersion(run)}</a>
              {run.recordsOnly && <span class="detail">new site records</span>}
            </th>
            <td>
              <Badge sign={resultLabel({ phase, result })} />
            </td>
            <td>
              <TimeAgo at={startedAt} />
            </td>
            <td>{startedBy ?? "a commit"}</td>
            <td class="reason">
              <Prose text={reason === null ? words : `${words} The reason for its start was: ${reason}`} />
            </td>
          </tr>
        ))}
      </ListTable>
      {runs.length > maxRows && (
        <p class="pager">
          <span>These are the last {maxRows} runs.</span>
          {maxRows === MAX_ROWS && <a href={hrefWith({ runs: "all" })}>Show more</a>}
        </p>
      )}
    </>
  );
}
