import { useEffect, useState } from "preact/hooks";
import type { ActionAnswer } from "../../../../shared/contract/api/actions.ts";
import type { ActionView, SiteOperation } from "../../../../shared/contract/api/site.ts";
import { plainText } from "../../../../shared/plain-text.ts";
import { TimeAgo } from "../parts/clock.tsx";
import { postAsPerson, randomId } from "../parts/send-verb.ts";
import { Loading, Refused } from "../parts/states.tsx";
import { Prose } from "../parts/summary.tsx";
import { openOperation } from "../parts/verb-dialog.tsx";
import type { Answer } from "../state/ask-hub.ts";
import { askHub } from "../state/ask-hub.ts";

const PAUSE_MS = 2_000;

/** The run that the page follows. Without an id, it is the action's last run. */
type Followed = Answer<ActionAnswer> & { id: string | undefined };

interface Props {
  site: string;
  bundle: string;
  action: ActionView;
  operations: readonly SiteOperation[];
}

/** Shows the buttons of one action, and follows a run until it has ended. */
export function SiteAction({ site, bundle, action, operations }: Props) {
  const canRun = operations.includes("run");
  const [followed, setFollowed] = useState<Followed | null>(null);
  const { name, description } = action;
  useEffect(() => {
    if (followed === null || !isPending(followed)) return;
    const abort = new AbortController();
    const ask = async (): Promise<void> => {
      const request = { ...postAsPerson({ bundle, action: name, id: followed.id }), signal: abort.signal };
      const answer = await askHub<ActionAnswer>(`/api/v1/sites/${site}/result`, request);
      if (!abort.signal.aborted) setFollowed({ ...answer, id: followed.id ?? answer.data?.run?.id });
    };
    const timer = setTimeout(() => void ask(), (followed.data ?? followed.refusal) === null ? 0 : PAUSE_MS);
    return () => {
      clearTimeout(timer);
      abort.abort();
    };
  }, [followed, site, bundle, name]);
  const open = (): void => {
    const id = randomId();
    openOperation({ site, bundle, action, id, onStarted: (data) => setFollowed({ id, data, refusal: null }) });
  };
  const showLast = (): void => setFollowed({ id: undefined, data: null, refusal: null });
  return (
    <div class="site-logs">
      {canRun && (
        <button type="button" class="verb" onClick={open}>
          Run {name}
        </button>
      )}
      {operations.includes("result") ? (
        <button type="button" class="verb" aria-label={`Last result of ${name}`} onClick={showLast}>
          {canRun ? "Last result" : `Last result of ${name}`}
        </button>
      ) : (
        <span>
          Action <code>{name}</code>
        </span>
      )}
      <span class="quiet">{description}</span>
      {followed !== null && <Result {...followed} />}
    </div>
  );
}

/** A known run goes on while its site or the hub is away, so the page keeps asking. */
function isPending({ id, data, refusal }: Followed): boolean {
  if (refusal === null) return data === null || data.run?.state === "running";
  return id !== undefined && (refusal.status === 0 || refusal.status === 409 || refusal.status >= 500);
}

function Result(followed: Followed) {
  const { data, refusal } = followed;
  if (refusal !== null)
    return isPending(followed) ? (
      <p role="status">
        Waiting for the result. <Prose text={refusal.detail} />
      </p>
    ) : (
      <Refused refusal={refusal} />
    );
  if (data === null) return <Loading what="the result: the hub asks the site" />;
  const { words, run } = data;
  if (run === undefined) return <p role="status">{plainText(words)}.</p>;
  const parameters = Object.entries(run.parameters).map((each) => each.join("="));
  return (
    <figure>
      <figcaption>
        <b role="status">{plainText(`${run.action} ${run.message}.`)}</b>{" "}
        <span class="quiet">
          It started <TimeAgo at={run.startedAt} />
          {parameters.length > 0 && plainText(` with ${parameters.join(", ")}`)}.
        </span>
      </figcaption>
      {run.notes.map((note) => (
        <p key={note}>{plainText(note)}</p>
      ))}
      {run.lines.length > 0 && <pre>{run.lines.map(plainText).join("\n")}</pre>}
    </figure>
  );
}
