import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { type ConnectionState, connection } from "../state/hub-stream.ts";
import { mayReadAudit, me, signInHref, signOut } from "../state/person.ts";
import { path } from "../state/router.ts";
import { Second } from "./clock.tsx";
import { Icon } from "./icon.tsx";

const PAGES = [
  ["", "Fleet"],
  ["applications", "Applications"],
  ["sites", "Sites"],
  ["events", "Events"],
  ["audit", "Audit"],
] as const;

export function Header({ children }: { children: ComponentChildren }) {
  const [page = ""] = path.value;
  const current = ["rollouts", "bundles", "commits"].includes(page) ? "applications" : page;
  return (
    <header class="masthead">
      <a class="brand" href="/" aria-label="Skerry: the fleet">
        <svg class="rock" viewBox="0 0 32 24" aria-hidden="true">
          <path class="stone" d="M6 15 13 3l4.5 5.5L21 5l6 10z" />
          <path class="wave" d="M3 20q3.25-3.4 6.5 0t6.5 0 6.5 0 6.5 0" />
        </svg>
        Skerry
      </a>
      <nav aria-label="Pages">
        {PAGES.filter(([name]) => name !== "audit" || mayReadAudit()).map(([name, title]) => (
          <a key={name} href={`/${name}`} aria-current={name === current ? "page" : undefined}>
            {title}
          </a>
        ))}
      </nav>
      {children}
      <ConnectionStatus state={connection.value} />
      <Account />
    </header>
  );
}

function Account() {
  const person = me.value;
  const [hasFailed, setHasFailed] = useState(false);
  if (person === null)
    return (
      <a class="verb small" href={signInHref()}>
        Sign in
      </a>
    );
  return (
    <span class="account">
      {person.name ?? "shared token"}
      <button type="button" class="verb small" onClick={() => void signOut().then((isDone) => setHasFailed(!isDone))}>
        Sign out
      </button>
      {hasFailed && (
        <span class="problem" role="alert">
          The hub does not answer, so you are still signed in. Try again.
        </span>
      )}
    </span>
  );
}

function ConnectionStatus({ state }: { state: ConnectionState }) {
  return (
    <p class={`line line-${state.kind}`} role="status">
      {state.kind === "live" && (
        <>
          <span class="pulse" aria-hidden="true" /> Live
        </>
      )}
      {state.kind === "connecting" && "Connecting…"}
      {state.kind === "lost" && (
        <>
          <Icon name="away" />
          <span>
            No connection to the hub since <Second at={state.since} />. This page shows the state of that time.
            Reconnecting…
          </span>
        </>
      )}
      {state.kind === "refused" && "No access"}
    </p>
  );
}
