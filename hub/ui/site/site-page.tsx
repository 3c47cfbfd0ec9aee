import type { SiteVerb } from "../../../shared/run-verbs.ts";
import type { EventList as Events, SiteView } from "../../common/contract/fleet.ts";
import type { SiteDetails } from "../../common/contract/site.ts";
import { keptText } from "../../common/texts/kept-objects.ts";
import { CONDITION, headText, SITE_VERB, WARNING } from "../../common/texts/labels.ts";
import { sitesHref } from "../../common/texts/links.ts";
import { type Reason, reasonsOf } from "../../common/texts/site-reason.ts";
import { hasCrashes, shownCondition, warningsOf } from "../../common/texts/site-warnings.ts";
import { TimeAgo } from "../parts/clock.tsx";
import { EventList } from "../parts/event-list.tsx";
import { Badge } from "../parts/icon.tsx";
import { KeptList } from "../parts/kept-list.tsx";
import { PageTitle } from "../parts/page-title.tsx";
import { SiteConnection } from "../parts/site-connection.tsx";
import { Notice } from "../parts/states.tsx";
import { WithCode } from "../parts/summary.tsx";
import { openSiteVerb } from "../parts/verb-dialog.tsx";
import { useHub } from "../state/hub-answer.ts";
import { fleetView, siteById } from "../state/hub-stream.ts";
import { isLimitedFor } from "../state/person.ts";
import { ConnectionStrip } from "./connection-strip.tsx";
import { SiteBundle } from "./site-bundle.tsx";
import { SiteChanges } from "./site-history.tsx";
import { SiteMachines } from "./site-machines.tsx";
import { SiteNetwork } from "./site-network.tsx";

const EVENTS = 30;
const PROBLEMS: ReadonlySet<SiteView["condition"]> = new Set<SiteView["condition"]>(["failed", "unhealthy", "unknown"]);

/** The page shows what is wrong first, then what runs, and then what has happened. */
export function SitePage({ id }: { id: string }) {
  const site = siteById.value.get(id);
  const { data } = useHub<Events>(site === undefined ? null : `/api/v1/events?site=${id}&limit=${EVENTS}`, site?.event);
  const details = useHub<SiteDetails>(site === undefined ? null : `/api/v1/sites/${id}`, site).data;
  if (site === undefined) {
    return (
      <>
        <PageTitle title={id} above={<a href="/">Fleet</a>} />
        <Notice title="There is no such site">No signed site record has this id, or you may not see it.</Notice>
      </>
    );
  }
  return (
    <>
      <PageTitle
        title={site.displayName === undefined ? id : `${id}: ${site.displayName}`}
        above={<a href="/">Fleet</a>}
      >
        <Badge sign={CONDITION[shownCondition(site)]} />
        {hasCrashes(site) && <Badge sign={WARNING.crashing} />}
        {site.heldSince != null && <Badge sign={WARNING.held} />}
        {site.suspended !== undefined && <Badge sign={WARNING.suspended} />}
        {site.reconnectSeconds !== undefined && <Badge sign={WARNING.reconnecting} />}
        {warningsOf(site).includes("network") && <Badge sign={WARNING.network} />}
        <Facts site={site} record={details?.record} />
      </PageTitle>
      <SiteActions site={site} />
      <Reasons site={site} />
      <section aria-labelledby="bundles">
        <h2 id="bundles">Bundles</h2>
        {site.bundles.length === 0 && <p class="empty-state">This site runs no bundle, and should run none.</p>}
        {site.bundles.map((bundle) => (
          <SiteBundle
            key={bundle.bundle}
            site={site}
            bundle={bundle}
            details={details?.bundles.find((other) => other.bundle === bundle.bundle) ?? null}
            now={details?.now ?? ""}
          />
        ))}
      </section>
      <SiteChanges changes={details?.changes} />
      <KeptList texts={(site.kept ?? []).map(keptText)} />
      {site.facts !== undefined && <SiteMachines facts={site.facts} />}
      <SiteNetwork site={site} />
      {details !== null && <ConnectionStrip connections={details.connections} now={details.now} />}
      <section aria-labelledby="events">
        <div class="section-head">
          <h2 id="events">Events</h2>
          <a href={`/events?site=${id}`}>All events</a>
        </div>
        {data?.events.length === 0 && <p class="quiet">None yet.</p>}
        <EventList events={data?.events ?? []} ofSite />
      </section>
    </>
  );
}

function Facts({ site, record }: { site: SiteView; record: SiteDetails["record"] | undefined }) {
  const place = [
    site.address,
    record?.hostname && `machine ${record.hostname}`,
    record?.serial && `serial number ${record.serial}`,
  ].filter(Boolean);
  const { labels, lastHeard, agent } = site;
  const head = headText(site);
  return (
    <>
      <p class="facts">
        <SiteConnection site={site} />
        {lastHeard !== null && (
          <>
            , last message <TimeAgo at={lastHeard} />
          </>
        )}
        {agent !== null && `, agent ${agent}`}
        {head !== null && `, ${head}`}
      </p>
      {place.length > 0 && <p class="facts">{place.join("; ")}</p>}
      <p class="facts labels">
        {Object.entries(labels).map(([key, value]) => (
          <a key={key} href={sitesHref({ find: `${key}=${value}` })}>
            {key}={value}
          </a>
        ))}
      </p>
    </>
  );
}

function Reasons({ site }: { site: SiteView }) {
  const reasons = reasonsOf(site);
  if (reasons.length === 0) return null;
  const condition = shownCondition(site);
  const isWrong = PROBLEMS.has(site.condition) || condition === "unhealthy" || hasCrashes(site);
  const toneOf = (warning: Reason["warning"]) =>
    (warning === "crashing" ? WARNING.crashing : CONDITION[condition]).tone;
  return (
    <section aria-labelledby="reasons">
      <h2 id="reasons">{isWrong ? "What is wrong here" : "Good to know"}</h2>
      <ul>
        {reasons.map(({ text, since, warning }) => (
          <li key={text} class={`site-reason tone-${toneOf(warning)}`}>
            <span>
              <WithCode text={text} />
            </span>
            {since !== null && <TimeAgo at={since} />}
          </li>
        ))}
      </ul>
    </section>
  );
}

function SiteActions({ site: { id, heldSince } }: { site: SiteView }) {
  const unused = heldSince == null ? "release" : "hold";
  const isStopped = (verb: SiteVerb) =>
    (verb === "retry" || verb === "redeploy") && fleetView.value?.paused != null && isLimitedFor(verb);
  const verbs = (Object.keys(SITE_VERB) as SiteVerb[]).filter((verb) => verb !== unused && !isStopped(verb));
  return (
    <div class="verbs site-verbs">
      {verbs.map((verb) => (
        <button key={verb} type="button" class="verb" onClick={() => openSiteVerb(id, verb)}>
          {SITE_VERB[verb].title}
        </button>
      ))}
      <span class="quiet">
        People there can hold updates, too: <code>skerry-agent hold</code>
      </span>
    </div>
  );
}
