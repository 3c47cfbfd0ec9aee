import type { SiteDetails } from "../../../../shared/contract/api/site.ts";
import { formatDuration } from "../../../../shared/format-duration.ts";
import { changeDetails, changeText } from "../../../../shared/texts/change-text.ts";
import { codeText } from "../../../../shared/texts/code-text.ts";
import { versionName } from "../../../../shared/texts/labels.ts";
import { Time, TimeAgo } from "../parts/clock.tsx";
import { EventList } from "../parts/event-list.tsx";
import { Fold } from "../parts/fold.tsx";
import { Incomplete } from "../parts/states.tsx";

type Bundle = SiteDetails["bundles"][number];

const MAX_VERSIONS = 8;

/** Shows the versions from oldest to newest. A version that ran longer gets a wider box. */
export function VersionHistory({ history, now }: { history: Bundle["history"]; now: string }) {
  if (history.length === 0) return null;
  return (
    <ol class="history" aria-label="Versions over time">
      {history
        .slice(0, MAX_VERSIONS)
        .toReversed()
        .map(({ how, from, until, ...version }) => {
          const seconds = Math.max(0, (Date.parse(until ?? now) - Date.parse(from)) / 1000);
          return (
            <li key={from} class={`history-${how}`} style={{ flexGrow: seconds }} title={`since ${from}`}>
              <b>{versionName(version)}</b>
              <span>
                {how === "reverted" && "after a rollback, "}
                {formatDuration(seconds)}
              </span>
            </li>
          );
        })}
    </ol>
  );
}

/** Shows who changed which bundle, newest first. The events of each change are behind a fold. */
export function SiteChanges({
  title,
  changes,
  completeSince,
}: Pick<SiteDetails, "changes" | "completeSince"> & { title: string }) {
  if (changes.length === 0 && completeSince === undefined) return null;
  return (
    <section aria-labelledby="changes">
      <h2 id="changes">{title}</h2>
      <ChangeList changes={changes} />
      <Incomplete what="site's events" since={completeSince} />
    </section>
  );
}

function ChangeList({ changes }: Pick<SiteDetails, "changes">) {
  return (
    <ol class="site-changes panel rows">
      {changes.map((change) => {
        const name = `change-${change.steps[0]?.row}`;
        const summary = (
          <>
            <Time at={change.at} />{" "}
            <span>
              <b>{changeText(change).replace("->", "→")}</b> <span class="detail">{changeDetails(change)}</span>
            </span>
          </>
        );
        return (
          <li key={name}>
            <Fold name={name} summary={summary}>
              <EventList events={change.steps} ofSite />
            </Fold>
          </li>
        );
      })}
    </ol>
  );
}

interface FailureProps {
  failure: NonNullable<Bundle["lastFailure"]>;
  isPast: boolean;
  /** Is true if a finding of the site quotes the failure's message. */
  isQuoted: boolean;
}

/** The message is quoted exactly as its source, such as the API server, wrote it. */
export function LastFailure({ failure, isPast, isQuoted }: FailureProps) {
  const { at, digest, code, object, message } = failure;
  return (
    <div class={isPast ? "last-failure past" : "last-failure"}>
      <p>
        Last failure <TimeAgo at={at} />: {digest !== null && <b>{versionName(failure)}</b>}{" "}
        {message === null && code !== null && codeText(code)} {object !== null && <code>{object}</code>}
      </p>
      {message !== null && !isQuoted && <blockquote>{message}</blockquote>}
    </div>
  );
}
