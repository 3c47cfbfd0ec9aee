import type { RolloutDetails } from "../../common/contract/rollout.ts";
import { formatCount, PHASE } from "../../common/texts/labels.ts";
import { runHref } from "../../common/texts/links.ts";
import { TimeAgo } from "../parts/clock.tsx";
import { Badge } from "../parts/icon.tsx";
import { hrefWith, queryValue } from "../state/router.ts";

const MAX_ROWS = 10;
const ALL_ROWS = 100;

/** Who brought which version, and how it ended; the newest first. */
export function RunTable({ rollout, runs }: { rollout: string; runs: RolloutDetails["runs"] }) {
  const maxRows = queryValue("runs") === "all" ? ALL_ROWS : MAX_ROWS;
  return (
    <>
      <table class="list-table">
        <thead>
          <tr>
            <th scope="col">Version</th>
            <th scope="col">Result</th>
            <th scope="col">Started</th>
            <th scope="col">By</th>
            <th scope="col">What happened</th>
          </tr>
        </thead>
        <tbody>
          {runs.slice(0, maxRows).map(({ id, version, phase, startedAt, startedBy, reason, words }) => (
            <tr key={id}>
              <th scope="row">
                <a href={runHref({ rollout, id })}>{version}</a>
              </th>
              <td>
                <Badge sign={PHASE[phase]} />
              </td>
              <td>
                <TimeAgo at={startedAt} />
              </td>
              <td>{startedBy ?? "a commit"}</td>
              <td class="reason">{reason === null ? words : `${words}; started because: ${reason}`}</td>
            </tr>
          ))}
        </tbody>
      </table>
      {runs.length > maxRows && (
        <p class="pager">
          {maxRows} of {formatCount(runs.length, "run")}
          {maxRows === MAX_ROWS && <a href={hrefWith({ runs: "all" })}>Show more</a>}
        </p>
      )}
    </>
  );
}
