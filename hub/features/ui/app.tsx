import { QueryClientProvider } from "@tanstack/preact-query";
import { render } from "preact";
import { useEffect } from "preact/hooks";
import { ApplicationsPage } from "./bundles/applications-page.tsx";
import { BundlePage } from "./bundles/bundle-page.tsx";
import { AuditPage } from "./events/audit-page.tsx";
import { EventsPage } from "./events/events-page.tsx";
import { FleetPage } from "./fleet/fleet-page.tsx";
import { Header } from "./parts/header.tsx";
import { PageTitle } from "./parts/page-title.tsx";
import { Loading, Notice, SignedOut } from "./parts/states.tsx";
import { VerbDialog } from "./parts/verb-dialog.tsx";
import { RolloutPage } from "./rollouts/rollout-page.tsx";
import { CommitPage } from "./search/commit-page.tsx";
import { SearchBox } from "./search/search-box.tsx";
import { SitePage } from "./site/site-page.tsx";
import { SitesPage } from "./sites/sites-page.tsx";
import { queries } from "./state/hub-answer.ts";
import { connection, followHub, pageView } from "./state/hub-stream.ts";
import { useJoins } from "./state/joining.ts";
import { loadMe } from "./state/person.ts";
import { arrive, path, startRouter } from "./state/router.ts";

function App() {
  return (
    <>
      <a class="skip" href="#main">
        Skip to the content
      </a>
      <Header>
        <SearchBox />
      </Header>
      <main id="main" tabIndex={-1}>
        <Content />
      </main>
      <VerbDialog />
      <Joins />
    </>
  );
}

/** Loads the waiting machines for all pages, without drawing them again at each message. */
function Joins() {
  useJoins();
  return null;
}

function Content() {
  const [state, view, [page, name, id]] = [connection.value, pageView.value, path.value];
  useEffect(() => {
    if (view !== null) arrive();
  });
  if (state.kind === "refused") {
    return state.status === 401 ? <SignedOut /> : <Notice title="No access">Ask who runs this hub for a role.</Notice>;
  }
  if (view === null) return <Loading what="the page" />;
  if (page === undefined) return <FleetPage status={view.status} />;
  if (page === "audit") return <AuditPage />;
  if (page === "events") return <EventsPage />;
  if (view.sites) return <SitesPage table={view.sites} />;
  if (view.applications) return <ApplicationsPage applications={view.applications} status={view.status} />;
  if (name === undefined) return <NotFound />;
  if (view.site !== undefined) return <SitePage id={name} site={view.site} />;
  if (view.bundle) return <BundlePage name={name} {...view.bundle} />;
  if (view.rollout) return <RolloutPage name={name} id={id} {...view.rollout} />;
  return page === "commits" ? <CommitPage id={name} /> : <NotFound />;
}

function NotFound() {
  return (
    <>
      <PageTitle title="Not found" />
      <p>
        There is no page at this address. Go to <a href="/">the fleet</a>.
      </p>
    </>
  );
}

// Connecting first lets the hub prepare its response while the browser draws the empty page.
followHub();
const root = document.getElementById("app");
if (root !== null)
  render(
    <QueryClientProvider client={queries}>
      <App />
    </QueryClientProvider>,
    root,
  );
startRouter();
new ResizeObserver(() => pageView.peek() !== null && arrive()).observe(document.body);
void loadMe();
// A person may have signed in or out in another tab.
addEventListener("focus", () => void loadMe());
