import type { PreviewView, RunView } from "../../../../shared/contract/api/fleet.ts";
import { codeText } from "../../../../shared/texts/code-text.ts";
import { formatCount } from "../../../../shared/texts/labels.ts";
import { DiffView } from "../parts/diff-view.tsx";
import { Fold } from "../parts/fold.tsx";
import { siteName } from "../state/site-names.ts";

/** Shows the results of the dry run. Sites with the same result share one row. */
export function Preview({ run }: { run: RunView }) {
  const { preview } = run;
  if (preview === null) return null;
  const { rows, more, sites, of } = preview;
  const title = `Dry run: ${formatCount(rows.length + more, "different result")} from ${sites} of ${formatCount(of, "site")}`;
  return (
    <Fold name="dry-run" summary={title}>
      {rows.map((row) => (
        <Row key={`${row.code} ${row.diff}`} run={run} row={row} />
      ))}
      {more > 0 && <p class="quiet">and {more} more results, each of fewer sites</p>}
    </Fold>
  );
}

function Row({ run, row }: { run: RunView; row: PreviewView["rows"][number] }) {
  const { code, diff, sites, first } = row;
  const summary = (
    <span>
      <b>{formatCount(sites, "site")}</b>{" "}
      {code === null ? "ready" : <span class="preview-code">not ready: {codeText(code)}</span>}{" "}
      <span class="quiet">
        {first.map(siteName).join(", ")}
        {sites > first.length && " ..."}
      </span>
    </span>
  );
  if (diff === null) return <p class="preview-row">{summary}</p>;
  return (
    <Fold name={diff.slice(0, 8)} class="preview-row" summary={summary}>
      <DiffView rollout={run.rollout} run={run.id} hash={diff} />
    </Fold>
  );
}
