import type { SiteDetails } from "../../../../shared/contract/api/site.ts";
import { formatDuration } from "../../../../shared/format-duration.ts";

const DAYS = 30;
const DAY_MS = 86_400_000;

/** Shows on a timeline when the site was connected during the last 30 days. */
export function ConnectionStrip({ connections, now }: Pick<SiteDetails, "connections" | "now">) {
  const end = Date.parse(now);
  const earliest = end - DAYS * DAY_MS;
  const spans = connections
    .map(({ state, from, until }) => ({
      state,
      from: Math.max(earliest, Date.parse(from)),
      until: Date.parse(until ?? now),
    }))
    .filter(({ from, until }) => until > from);
  if (spans.length === 0) return null;
  const offlineMs = spans.reduce((sum, { state, from, until }) => sum + (state === "offline" ? until - from : 0), 0);
  const start = spans[0]?.from ?? earliest;
  const known = end - start;
  const cuts = spans.filter(({ state }) => state === "offline").length;
  const percent = (Math.floor((1000 * (known - offlineMs)) / known) / 10).toFixed(1);
  return (
    <section aria-labelledby="connection">
      <h2 id="connection">Connection over {DAYS} days</h2>
      <div class="panel padded">
        <div class="strip" aria-hidden="true">
          {spans.map(({ state, from, until }) => (
            <i
              key={from}
              class={`strip-${state}`}
              style={{
                left: `min(${(100 * (from - start)) / (end - start)}%, 100% - 2px)`,
                width: `${(100 * (until - from)) / (end - start)}%`,
              }}
              title={`${state} from ${new Date(from).toISOString()} for ${formatDuration((until - from) / 1000)}`}
            />
          ))}
        </div>
        <p class="strip-scale" aria-hidden="true">
          <span>{formatDuration(known / 1000)} ago</span>
          <span>now</span>
        </p>
        <p>
          Connected {percent}% of {formatDuration(known / 1000)}
          {cuts > 0 && `; offline ${cuts === 1 ? "once" : `${cuts} times`}, ${formatDuration(offlineMs / 1000)} in all`}
          .
        </p>
      </div>
    </section>
  );
}
