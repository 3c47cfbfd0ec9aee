import { shortenDigestsIn } from "../../../../shared/contract/documents/short-digests.ts";
import type { Diff, DiffEntry } from "../../../../shared/contract/messages/diff.ts";
import { formatCount } from "../../../../shared/texts/labels.ts";
import { useHub } from "../state/hub-answer.ts";
import { Loading } from "./states.tsx";

/** Shows what a run changes at the sites that reported this hash. */
export function DiffView({ rollout, run, hash }: { rollout: string; run: string; hash: string }) {
  const { data: diff, refusal } = useHub<Diff>(`/api/v1/rollouts/${rollout}/runs/${run}/diffs/${hash}`, {
    follows: "never",
  });
  if (refusal?.status === 404) {
    return <p class="quiet">Not available yet: the hub requests it from one of these sites. Open it again later.</p>;
  }
  if (refusal !== null) return <p class="problem">{refusal.detail}</p>;
  return diff === null ? <Loading what="the changes" /> : <ObjectChanges diff={diff} />;
}

type Counted<T> = Omit<T, "left"> & { left?: { count: number } | undefined };

type Entry = Counted<DiffEntry> & { text?: string | undefined };

export function ObjectChanges({ diff }: { diff: Counted<Omit<Diff, "objects">> & { objects: Entry[] } }) {
  return (
    <>
      <ul class="changes">
        {diff.objects.map((entry) => (
          <li key={entry.object}>
            <ObjectChange entry={entry} />
          </li>
        ))}
      </ul>
      <p class="quiet">
        {diff.left !== undefined && `${formatCount(diff.left.count, "object")} more; `}
        {formatCount(diff.unchanged, "object")} unchanged
      </p>
    </>
  );
}

function ObjectChange({ entry }: { entry: Entry }) {
  const { object, action, fields = [], left, words, text: whole, warnings = [] } = entry;
  return (
    <>
      <span class={`change change-${action}`}>{action.replace("-", " ")}</span> <code>{object}</code>
      {words !== undefined && <span> {words}</span>}
      {fields.map(({ path, from, to }) => (
        <div key={path} class="field">
          <code>{path}</code> {from !== undefined && <del title={from}>{shortenDigestsIn(from)}</del>}{" "}
          {to !== undefined && <ins title={to}>{shortenDigestsIn(to)}</ins>}
        </div>
      ))}
      {whole !== undefined && <pre class="field">{whole}</pre>}
      {left !== undefined && <div class="field quiet">and {formatCount(left.count, "more field")}</div>}
      {warnings.map((text) => (
        <div key={text} class="field warning">
          {text}
        </div>
      ))}
    </>
  );
}
