import type { ComponentChildren } from "preact";
import type { BundleView, EventList as Events, SiteView } from "../../../shared/api/fleet.ts";
import type { SiteDetails } from "../../../shared/api/site.ts";
import { needsPerson } from "../../../shared/findings/cause.ts";
import { detailOf, siteRowOf } from "../../../shared/findings/causes.ts";
import { STATE_LABELS, shownSeverity, shownState, worstFirst } from "../../../shared/findings/site-state.ts";
import { failuresOfBrokenSite, ownFindings } from "../../../shared/findings/status/entries.ts";
import { MAX_LISTED_BUNDLES } from "../../../shared/findings/status/unusual-bundles.ts";
import type { SiteVerb } from "../../../shared/run-verbs.ts";
import { headText, SITE_VERB, versionName } from "../../../shared/texts/labels.ts";
import { SiteFinding } from "../parts/cards.tsx";
import { TimeAgo } from "../parts/clock.tsx";
import { EventList } from "../parts/event-list.tsx";
import { Fold } from "../parts/fold.tsx";
import { Badge, Icon } from "../parts/icon.tsx";
import { sitesHref } from "../parts/links.ts";
import { PageTitle } from "../parts/page-title.tsx";
import { SiteConnection } from "../parts/site-connection.tsx";
import { Notice } from "../parts/states.tsx";
import { openSiteVerb } from "../parts/verb-dialog.tsx";
import { useHub } from "../state/hub-answer.ts";
import { fleetView, siteById } from "../state/hub-stream.ts";
import { isLimitedFor, mayUse } from "../state/person.ts";
import { ConnectionStrip } from "./connection-strip.tsx";
import { SiteBundle } from "./site-bundle.tsx";
import { SiteChanges } from "./site-history.tsx";
import { SiteMachines } from "./site-machines.tsx";
import { SiteNetwork } from "./site-network.tsx";

const EVENTS = 30;

/** The page shows what is wrong first, then what has changed last, and then what runs. */
export function SitePage({ id }: { id: string }) {
  const site = siteById.value.get(id);
  const { data } = useHub<Events>(site === undefined ? null : `/api/v1/events?site=${id}&limit=${EVENTS}`, site?.event);
  const details = useHub<SiteDetails>(site === undefined ? null : `/api/v1/sites/${id}`, site).data;
  if (site === undefined) {
    return (
      <>
        <PageTitle title={id} above={<a href="/sites">Sites</a>} />
        <Notice title="There is no such site">No signed site record has this id, or you may not see it.</Notice>
      </>
    );
  }
  return (
    <>
      <PageTitle
        title={site.displayName === undefined ? id : `${id}: ${site.displayName}`}
        above={<a href="/sites">Sites</a>}
      >
        <Badge sign={STATE_LABELS[shownState(site)]} />
        <Facts site={site} record={details?.record} />
      </PageTitle>
      <SiteActions id={id} verbs={details?.verbs ?? []} />
      <Findings site={site} />
      <SiteChanges changes={details?.changes} completeSince={details?.completeSince} />
      <section aria-labelledby="bundles">
        <h2 id="bundles">Bundles</h2>
        {site.bundles.length === 0 && <p class="empty-state">This site runs no bundle, and should run none.</p>}
        {troubledFirst(site).map((bundle) => (
          <BundleFold key={`${id} ${bundle.bundle}`} site={site} bundle={bundle}>
            <SiteBundle
              site={site}
              bundle={bundle}
              details={details?.bundles.find((other) => other.bundle === bundle.bundle) ?? null}
              now={details?.now ?? ""}
            />
          </BundleFold>
        ))}
      </section>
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

/** Among many bundles, only those with trouble of their own are open. The others take one line. */
function BundleFold({ site, bundle, children }: { site: SiteView; bundle: BundleView; children: ComponentChildren }) {
  if (site.bundles.length <= MAX_LISTED_BUNDLES) return <>{children}</>;
  const broken = failuresOfBrokenSite(site);
  const findings = ownFindings(site).filter((finding) => finding.bundle === bundle.bundle);
  const [state] = findings.flatMap((finding) => siteRowOf(finding).state ?? []);
  const isOpen = findings.some((finding) => needsPerson(siteRowOf(finding)) && !broken.includes(finding));
  const { wanted, digest } = bundle;
  const summary = (
    <>
      <span class="bundle-name">{bundle.bundle}</span> <code>{versionName(bundle)}</code>{" "}
      {wanted !== null && wanted.digest !== digest && <span class="quiet">instead of {versionName(wanted)} </span>}
      {state !== undefined && <Badge sign={STATE_LABELS[state]} />}
    </>
  );
  return (
    <Fold name={`bundle-${bundle.bundle}`} class="bundle-fold" summary={summary} isOpenAtFirst={isOpen}>
      {children}
    </Fold>
  );
}

function troubledFirst({ bundles, findings = [] }: SiteView): SiteView["bundles"] {
  const troubled = new Set(findings.filter((finding) => needsPerson(siteRowOf(finding))).map(({ bundle }) => bundle));
  return bundles.toSorted((a, b) => Number(troubled.has(b.bundle)) - Number(troubled.has(a.bundle)));
}

function Facts({ site, record }: { site: SiteView; record: SiteDetails["record"] | undefined }) {
  const place = [
    site.address,
    record?.hostname && `machine ${record.hostname}`,
    record?.serial && `serial number ${record.serial}`,
  ].filter(Boolean);
  const { labels, lastHeard, agent } = site;
  const head = site.withheld === null ? headText(site) : null;
  return (
    <>
      <p class="facts">
        <SiteConnection site={site} />
        {lastHeard !== null && (
          <>
            , last message <TimeAgo at={lastHeard} />
          </>
        )}
        {site.unproven === true && ", connects without proof of its identity"}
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

function Findings({ site }: { site: SiteView }) {
  const findings = worstFirst(ownFindings(site));
  const broken = failuresOfBrokenSite(site);
  if (findings.length === 0) return null;
  return (
    <section aria-labelledby="reasons">
      <h2 id="reasons">
        {site.findings?.some((each) => needsPerson({ severity: shownSeverity(each) }))
          ? "What is wrong here"
          : "Good to know"}
      </h2>
      <ul class="cards">
        {broken.length > 0 && (
          <li class="card tone-bad">
            <Icon name="cross" />
            <p class="card-title">
              <b>
                {broken.length} of its {site.bundles.length} bundles are not healthy
              </b>
              , so the cause is probably the site itself
            </p>
            {broken[0]?.since !== undefined && <TimeAgo at={broken[0].since} />}
            <div class="card-details">
              {broken.slice(0, MAX_LISTED_BUNDLES).map(({ bundle, words }) => (
                <p key={bundle}>{words ?? bundle}</p>
              ))}
            </div>
          </li>
        )}
        {findings
          .filter((finding) => !broken.includes(finding))
          .map((finding) => (
            <SiteFinding key={detailOf(finding, null)} finding={finding} />
          ))}
      </ul>
    </section>
  );
}

/** `verbs` are those that the hub would accept now. */
function SiteActions({ id, verbs: possible }: { id: string; verbs: readonly SiteVerb[] }) {
  const isStopped = (verb: SiteVerb) =>
    (verb === "retry" || verb === "redeploy") && fleetView.value?.paused != null && isLimitedFor(verb);
  const verbs = possible.filter((verb) => mayUse(verb) && !isStopped(verb));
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
