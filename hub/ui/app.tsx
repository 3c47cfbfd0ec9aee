import { effect } from "@preact/signals";
import { render } from "preact";
import type { FleetView } from "../../shared/api/fleet.ts";
import { BundlePage } from "./bundles/bundle-page.tsx";
import { BundlesPage } from "./bundles/bundles-page.tsx";
import { AuditPage } from "./events/audit-page.tsx";
import { EventsPage } from "./events/events-page.tsx";
import { FleetPage } from "./fleet/fleet-page.tsx";
import { Header } from "./parts/header.tsx";
import { PageTitle } from "./parts/page-title.tsx";
import { Loading, Notice, SignedOut } from "./parts/states.tsx";
import { VerbDialog } from "./parts/verb-dialog.tsx";
import { RolloutPage } from "./rollouts/rollout-page.tsx";
import { RolloutsPage } from "./rollouts/rollouts-page.tsx";
import { SitePage } from "./site/site-page.tsx";
import { SearchBox } from "./sites/search-box.tsx";
import { SitesPage } from "./sites/sites-page.tsx";
import { connect, connection, fleetStatus, fleetView, loadWholeFleet } from "./state/hub-stream.ts";
import { watchJoins } from "./state/joining.ts";
import { loadMe } from "./state/person.ts";
import { path, startRouter } from "./state/router.ts";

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
    </>
  );
}

function Content() {
  const state = connection.value;
  if (state.kind === "refused") {
    return state.status === 401 ? <SignedOut /> : <Notice title="No access">Ask who runs this hub for a role.</Notice>;
  }
  const [page] = path.value;
  const [status, fleet] = [fleetStatus.value, fleetView.value];
  if (status === null) return <Loading what="the fleet" />;
  if (page === undefined) return <FleetPage status={status} />;
  if (page === "audit") return <AuditPage />;
  if (page === "events") return <EventsPage />;
  return fleet === null ? <Loading what="the fleet" /> : <Page fleet={fleet} />;
}

function Page({ fleet }: { fleet: FleetView }) {
  const [page, name, id] = path.value;
  switch (page) {
    case "rollouts":
      return name === undefined ? <RolloutsPage fleet={fleet} /> : <RolloutPage fleet={fleet} name={name} id={id} />;
    case "sites":
      return name === undefined ? <SitesPage fleet={fleet} /> : <SitePage id={name} />;
    case "bundles":
      return name === undefined ? <BundlesPage /> : <BundlePage name={name} />;
    default:
      return (
        <>
          <PageTitle title="Not found" />
          <p>
            There is no page at this address. Go to <a href="/">the fleet</a>.
          </p>
        </>
      );
  }
}

effect(() => {
  const [page] = path.value;
  if (page !== undefined && page !== "audit" && page !== "events") loadWholeFleet();
});
// Connecting first lets the hub prepare its response while the browser draws the empty page.
connect();
const root = document.getElementById("app");
if (root !== null) render(<App />, root);
startRouter();
watchJoins();
void loadMe();
