import type { OpenAlert, StatusView } from "../../../../shared/contract/api/status.ts";
import { formatCount } from "../../../../shared/texts/labels.ts";
import { TimeAgo } from "../parts/clock.tsx";
import { Fold } from "../parts/fold.tsx";
import { Section } from "../parts/section.tsx";

/** Shows what the people on call have been told, and what has not reached them. */
export function AlertList({ status: { alerts } }: { status: StatusView }) {
  if (alerts === undefined) return null;
  const { count, undelivered, first } = alerts;
  const delivery = undelivered === 0 ? `${count === 1 ? "" : "all "}delivered` : `${undelivered} not delivered`;
  return (
    <Section id="alerts" title="Alerts">
      {count === 0 ? (
        <p class="panel padded">No alert is open</p>
      ) : (
        <Fold name="alerts" class="panel padded" summary={`${formatCount(count, "open alert")}, ${delivery}`}>
          <ul class="dependencies">
            {first.map((alert) => (
              <li key={alert.id}>
                {alert.path === undefined ? <b>{alert.title}</b> : <a href={alert.path}>{alert.title}</a>}
                <p class="facts">
                  {alert.severity}, opened <TimeAgo at={alert.openedAt} />. {details(alert)}
                </p>
              </li>
            ))}
            {count > first.length && <li>and {count - first.length} older ones</li>}
          </ul>
        </Fold>
      )}
    </Section>
  );
}

function details({ subjects, total, deliveredTo, waitsFor }: OpenAlert): string {
  return [
    subjects !== total && `It began with ${total}, and now has ${subjects}.`,
    waitsFor.length > 0 && `Not delivered to ${waitsFor.join(", ")}.`,
    deliveredTo.length > 0 && `Delivered to ${deliveredTo.join(", ")}.`,
  ]
    .filter(Boolean)
    .join(" ");
}
