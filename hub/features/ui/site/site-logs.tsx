import { useState } from "preact/hooks";
import type { LogList, LogRequest } from "../../../../shared/contract/api/logs.ts";
import { describeLog } from "../../../../shared/contract/messages/site-logs.ts";
import { plainText } from "../../../../shared/plain-text.ts";
import { formatCount } from "../../../../shared/texts/labels.ts";
import { AsOf } from "../parts/as-of.tsx";
import { hubNow } from "../parts/clock.tsx";
import { Loading, Refused } from "../parts/states.tsx";
import type { Answer } from "../state/ask-hub.ts";
import { askHub } from "../state/ask-hub.ts";

interface Props {
  site: string;
  /** Each key is the text of the button that sends the request. */
  requests: Readonly<Record<string, LogRequest>>;
}

type Loaded = Answer<LogList> & { request: LogRequest; at: number };

/**
 * Logs are requested only on a click, because each request is audited and uses the site's
 * bandwidth.
 */
export function SiteLogs({ site, requests }: Props) {
  const [answer, setAnswer] = useState<Loaded | "loading" | null>(null);
  const load = async (request: LogRequest): Promise<void> => {
    if (answer === "loading") return;
    setAnswer("loading");
    const post = { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(request) };
    const answered = await askHub<LogList>(`/api/v1/sites/${site}/logs`, post);
    setAnswer({ ...answered, request, at: hubNow() });
  };
  return (
    <div class="site-logs">
      {Object.entries(requests).map(([text, request]) => (
        <button key={text} type="button" class="verb" onClick={() => void load(request)}>
          {text}
        </button>
      ))}
      {answer === "loading" && <Loading what="the logs: the hub asks the site" />}
      {answer !== "loading" && answer !== null && (
        <>
          <button type="button" class="verb" onClick={() => setAnswer(null)}>
            Hide
          </button>
          {answer.refusal !== null && <Refused refusal={answer.refusal} />}
          {answer.data !== null && <Logs {...answer.data} />}
          <AsOf at={answer.data && answer.at} what="this output" refresh={() => void load(answer.request)} />
        </>
      )}
    </div>
  );
}

function Logs({ logs, more, missing }: LogList) {
  if (missing !== null) return <p role="status">No logs: {missing}.</p>;
  return (
    <>
      {logs.map((log) => (
        <figure key={describeLog(log)}>
          <figcaption class="quiet">{describeLog(log)}</figcaption>
          {log.notes.map((note) => (
            <p key={note}>{plainText(note)}</p>
          ))}
          {log.lines.length > 0 && <pre>{log.lines.map(plainText).join("\n")}</pre>}
          {log.lines.length + log.notes.length === 0 && <p>The log is empty.</p>}
        </figure>
      ))}
      {more > 0 && (
        <p class="quiet">
          {formatCount(more, "more container")}: use <code>skerry site logs --pod</code>.
        </p>
      )}
    </>
  );
}
