import type { SiteCrashes as Crashes } from "../../../../shared/contract/api/crashes.ts";
import { FURTHER_UNKNOWN } from "../../../../shared/contract/messages/crashes.ts";
import { crashText } from "../../../../shared/texts/crash-text.ts";
import { TimeAgo } from "../parts/clock.tsx";
import { SiteLogs } from "./site-logs.tsx";

/** Shows the counts of the running version. A site that does not count is not free of crashes. */
export function CrashCounts({ crashes }: { crashes: Crashes | undefined }) {
  return (
    <div>
      <dt>Crashes of this version</dt>
      {crashes === undefined ? (
        <dd>not counted</dd>
      ) : (
        <dd class={crashes.lastDay > 0 ? "tone-warn crash-count" : undefined}>
          {crashes.total === 0 ? "none" : `${crashes.lastDay} in the last day, ${crashes.total} in all`}
          {crashes.containersOnly && <small title={`Here, ${FURTHER_UNKNOWN}.`}> (only containers are counted)</small>}
        </dd>
      )}
    </div>
  );
}

interface Props {
  site: string;
  bundle: string;
  last: NonNullable<Crashes["last"]>;
  hasLogs: boolean;
}

export function LastCrash({ site, bundle, last, hasLogs }: Props) {
  return (
    <>
      <p class="last-failure">
        Last crash <TimeAgo at={last.at} />
        {last.version !== undefined && (
          <>
            , with <b>{last.version}</b>
          </>
        )}
        : {crashText(last)}, container <code>{last.container}</code>
      </p>
      {hasLogs && (
        <SiteLogs key={site} site={site} requests={{ "Log of the last crash": { bundles: [bundle], of: "crashed" } }} />
      )}
    </>
  );
}
