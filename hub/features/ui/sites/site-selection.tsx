import { signal } from "@preact/signals";
import { useRef } from "preact/hooks";
import type { SitesByVerb } from "../../../../shared/contract/api/pages.ts";
import { listFirst } from "../../../../shared/list-first.ts";
import type { SiteVerb } from "../../../../shared/run-verbs.ts";
import { formatCount, SITE_VERB } from "../../../../shared/texts/labels.ts";
import { KnownButton } from "../parts/cards.tsx";
import { openSiteVerb } from "../parts/verb-dialog.tsx";
import { useHub } from "../state/hub-answer.ts";
import { siteName } from "../state/site-names.ts";

const VERBS: readonly SiteVerb[] = ["sync", "retry", "hold", "release"];
const MAX_NAMES = 3;
/** This many ids fit into the address of one request. */
const MAX_ASKED = 100;

/** The selection outlasts the page, so that a person can look at a site and come back. */
export const selectedSites = signal<readonly string[]>([]);

export function toggleSite(id: string): void {
  const selected = selectedSites.value;
  selectedSites.value = selected.includes(id) ? selected.filter((each) => each !== id) : [...selected, id];
}

/** Offers what the hub would accept at some of the selected sites. `listed` has the page's rows. */
export function SiteSelection({ listed }: { listed: readonly string[] }) {
  const selected = selectedSites.value;
  const { sitesFor, isLoading } = useSitesByVerb(selected);
  if (selected.length === 0) return null;
  const elsewhere = selected.filter((id) => !listed.includes(id));
  const names = listFirst(elsewhere.slice(0, MAX_NAMES).map(siteName), MAX_NAMES, elsewhere.length);
  const unselected = listed.filter((id) => !selected.includes(id));
  return (
    <div class="selection panel" role="group" aria-label="Selected sites">
      <b>{formatCount(selected.length, "site")}</b>
      {elsewhere.length > 0 && (
        <span class="quiet">
          {elsewhere.length} not in this list: {names}
        </span>
      )}
      {VERBS.filter((verb) => sitesFor(verb).length > 0).map((verb) => (
        <button
          key={verb}
          type="button"
          class="verb small"
          disabled={isLoading}
          onClick={() => openSiteVerb(sitesFor(verb), verb)}
        >
          {SITE_VERB[verb].title}
          {!isLoading && sitesFor(verb).length < selected.length && ` ${sitesFor(verb).length} of them`}
        </button>
      ))}
      <KnownButton trouble={{ sites: selected, isKnown: false }} />
      {unselected.length > 0 && (
        <button type="button" class="verb small" onClick={() => (selectedSites.value = [...selected, ...unselected])}>
          Select the whole page
        </button>
      )}
      <button type="button" class="verb small" onClick={() => (selectedSites.value = [])}>
        Select none
      </button>
    </div>
  );
}

/**
 * The last answer stays while the next one loads, so that no button moves under the pointer. If the
 * hub cannot be asked, each verb is offered, and its dialog names the sites that refuse it.
 */
function useSitesByVerb(selected: readonly string[]) {
  const isAsked = selected.length > 0 && selected.length <= MAX_ASKED;
  const { data, refusal } = useHub<SitesByVerb>(isAsked ? `/api/ui/site-verbs?ids=${selected.join()}` : null);
  const last = useRef<SitesByVerb>({});
  last.current = data ?? last.current;
  const isUnknown = !isAsked || refusal !== null;
  return {
    sitesFor: (verb: SiteVerb): readonly string[] => (isUnknown ? selected : (last.current[verb] ?? [])),
    isLoading: !isUnknown && data === null,
  };
}
