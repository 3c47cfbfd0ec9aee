import type { ComponentChildren } from "preact";
import type { FindingView } from "../../../../shared/contract/api/finding.ts";
import type { BundleView, EventList as Events, SiteView } from "../../../../shared/contract/api/fleet.ts";
import type { SiteDetails } from "../../../../shared/contract/api/site.ts";
import { needsPerson } from "../../../../shared/findings/cause.ts";
import { detailOf, siteRowOf } from "../../../../shared/findings/causes.ts";
import { STATE_LABELS, shownSeverity, shownState, worstFirst } from "../../../../shared/findings/site-state.ts";
import { failuresOfBrokenSite, ownFindings } from "../../../../shared/findings/status/entries.ts";
import { sitesHref } from "../../../../shared/findings/status/links.ts";
import { MAX_LISTED_BUNDLES } from "../../../../shared/findings/status/unusual-bundles.ts";
import type { SiteVerb } from "../../../../shared/run-verbs.ts";
import { CONNECTION, headText, SITE_VERB, versionName } from "../../../../shared/texts/labels.ts";
import { Known, KnownButton, SiteFinding } from "../parts/cards.tsx";
import { Time, TimeAgo } from "../parts/clock.tsx";
import { EventList } from "../parts/event-list.tsx";
import { Fold } from "../parts/fold.tsx";
import { Badge, Icon } from "../parts/icon.tsx";
import { PageTitle } from "../parts/page-title.tsx";
import { Properties, Section } from "../parts/section.tsx";
import { Loading, Notice, Refused } from "../parts/states.tsx";
import { chosenTab, Tabs } from "../parts/tabs.tsx";
import { openSiteVerb } from "../parts/verb-dialog.tsx";
import { useHub } from "../state/hub-answer.ts";
import { mayUse } from "../state/person.ts";
import { ConnectionStrip } from "./connection-strip.tsx";
import { OfflineAdvice } from "./offline-advice.tsx";
import { SiteBundle } from "./site-bundle.tsx";
import { SiteComparison } from "./site-comparison.tsx";
import { SiteDay } from "./site-day.tsx";
import { SiteChanges } from "./site-history.tsx";
import { SiteMachines } from "./site-machines.tsx";
import { SiteNetwork } from "./site-network.tsx";

const EVENTS = 30;
const LAST_CHANGES = 3;

const TABS = {
  label: "Parts of the site",
  parameter: "tab",
  choices: { overview: "Overview", history: "History", machines: "Machines", compare: "Compare" },
};

interface Props {
  site: SiteView;
  /** This is null until the hub has responded. */
  details: SiteDetails | null;
}

export function SitePage({ id, site }: { id: string; site: SiteView | null }) {
  const { data: details, refusal } = useHub<SiteDetails>(site && `/api/v1/sites/${id}`, { changed: site });
  const tab = chosenTab(TABS);
  if (site === null) {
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
        title={site.displayName ?? id}
        above={
          <>
            <a href="/sites">Sites</a> / {id}
          </>
        }
        actions={<SiteActions id={id} verbs={details?.verbs ?? []} />}
      >
        <Badge sign={STATE_LABELS[shownState(site)]} />
      </PageTitle>
      <Tabs look="tabs" {...TABS} />
      {refusal !== null && <Refused refusal={refusal} />}
      {tab === "overview" && <Overview site={site} details={details} />}
      {tab === "history" && <History site={site} details={details} />}
      {tab === "machines" && (
        <>
          <SiteMachines facts={site.facts} />
          <SiteNetwork site={site} />
        </>
      )}
      {tab === "compare" && (details === null ? <Loading what="the site" /> : <SiteComparison site={details} />)}
    </>
  );
}

/** Shows what is wrong first, then what has changed last, and then what runs. */
function Overview({ site, details }: Props) {
  return (
    <div class="columns">
      <div>
        <Findings site={site} />
        <Queued site={site} details={details} />
        <OfflineAdvice site={site} />
        <SiteChanges title="Last changes" changes={details?.changes.slice(0, LAST_CHANGES) ?? []} />
        <Section id="bundles" title={site.state === "offline" ? "Bundles, as last reported" : "Bundles"}>
          {site.bundles.length === 0 && <p class="empty-state">This site runs no bundle, and should run none.</p>}
          <div class="panel rows">
            {troubledFirst(site).map((bundle) => (
              <BundleFold key={`${site.id} ${bundle.bundle}`} site={site} bundle={bundle}>
                <SiteBundle
                  site={site}
                  bundle={bundle}
                  details={details?.bundles.find((other) => other.bundle === bundle.bundle) ?? null}
                  now={details?.now ?? ""}
                />
              </BundleFold>
            ))}
          </div>
        </Section>
      </div>
      <div>
        <Section id="details" title="Details">
          <Facts site={site} record={details?.record} />
        </Section>
        {details !== null && <ConnectionStrip connections={details.connections} now={details.now} />}
      </div>
    </div>
  );
}

/** The hub keeps a command for a site that is away, so that nobody needs to send it again. */
function Queued({ site, details }: Props) {
  const bundles = details?.bundles.flatMap(({ bundle, queued }) => (queued ? { bundle, ...queued } : [])) ?? [];
  if (bundles.length === 0) return null;
  return (
    <Section id="queued" title="Queued for this site">
      <ul class="cards panel rows">
        {bundles.map(({ bundle, verb, who, reason }) => (
          <li key={bundle} class="card tone-away">
            <Icon name="clock" />
            <p class="card-title">
              <b>
                The {verb} of {bundle} waits{" "}
                {site.connection === "offline" ? "until the site connects" : "for the site"}
              </b>
            </p>
            <p class="card-details">
              Asked by {who}: {reason}
            </p>
          </li>
        ))}
      </ul>
    </Section>
  );
}

function History({ site: { id, event }, details }: Props) {
  const { data, refusal } = useHub<Events>(`/api/v1/events?site=${id}&limit=${EVENTS}`, { changed: event });
  return (
    <>
      <SiteDay id={id} />
      <SiteChanges title="Changes" changes={details?.changes ?? []} completeSince={details?.completeSince} />
      <Section id="events" title="Events" tools={<a href={`/events?site=${id}`}>All events</a>}>
        {refusal !== null && <Refused refusal={refusal} />}
        {data?.events.length === 0 && <p class="empty-state">None yet.</p>}
        <EventList events={data?.events ?? []} ofSite />
      </Section>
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
      <span class="bundle-name">{bundle.bundle}</span> <span class="version">{versionName(bundle)}</span>{" "}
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
  const { labels, lastHeard, offlineSince } = site;
  const rows = {
    Connection: (
      <>
        {CONNECTION[site.connection]}
        {offlineSince != null && (
          <>
            {" "}
            since <Time at={offlineSince} />
          </>
        )}
        {site.unproven === true && ", connects without proof of its identity"}
      </>
    ),
    "Last message": lastHeard !== null && <TimeAgo at={lastHeard} />,
    Address: site.address,
    Machine: record?.hostname,
    "Serial number": record?.serial,
    Agent: site.agent,
    Sources: site.withheld === null && headText(site),
    Labels: Object.keys(labels).length > 0 && (
      <span class="tags">
        {Object.entries(labels).map(([key, value]) => (
          <a key={key} href={sitesHref({ find: `${key}=${value}` })}>
            {key}={value}
          </a>
        ))}
      </span>
    ),
  };
  return <Properties rows={rows} />;
}

/** A broken site keeps its single card after a person has marked its trouble as known. */
function brokenOrKnown(site: SiteView): FindingView[] {
  const broken = failuresOfBrokenSite(site);
  const known = site.findings.filter((finding) => finding.cause === "unhealthy" && finding.known !== undefined);
  return broken.length === 0 && known.length > 1 ? known : broken;
}

function Findings({ site }: { site: SiteView }) {
  const findings = worstFirst(ownFindings(site));
  const broken = brokenOrKnown(site);
  const isKnown = broken[0]?.known !== undefined;
  if (findings.length === 0) return null;
  return (
    <section aria-labelledby="reasons">
      <h2 id="reasons">
        {site.findings?.some((each) => needsPerson({ severity: shownSeverity(each) }))
          ? "What is wrong here"
          : "Good to know"}
      </h2>
      <ul class="cards panel rows">
        {broken.length > 0 && (
          <li class={`card tone-${isKnown ? "away" : "bad"}`}>
            <Icon name={isKnown ? "ring" : "cross"} />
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
              <Known mark={broken[0]?.known} />
            </div>
            <div class="card-steps">
              <KnownButton trouble={{ sites: [site.id], cause: "unhealthy", isKnown }} />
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
  const verbs = possible.filter(mayUse);
  return (
    <>
      {verbs.map((verb) => (
        <button key={verb} type="button" class="verb small" onClick={() => openSiteVerb([id], verb)}>
          {SITE_VERB[verb].title}
        </button>
      ))}
    </>
  );
}
