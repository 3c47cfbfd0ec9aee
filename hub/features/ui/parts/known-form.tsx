import type { SiteTable } from "../../../../shared/contract/api/pages.ts";
import type { StatusEntry } from "../../../../shared/contract/api/status.ts";
import { formatTimestamp } from "../../../../shared/contract/documents/schema-types.ts";
import { needsPerson } from "../../../../shared/findings/cause.ts";
import { causeName } from "../../../../shared/findings/compare-sites.ts";
import { BROKEN_SITES } from "../../../../shared/findings/status/entries.ts";
import { LAST_SEEN_UNHEALTHY } from "../../../../shared/findings/status/silence.ts";
import { formatCount } from "../../../../shared/texts/labels.ts";
import { useHub } from "../state/hub-answer.ts";
import { siteName } from "../state/site-names.ts";
import { hubNow } from "./clock.tsx";
import { VerbForm } from "./verb-form.tsx";

/**
 * Without `sites`, this selects all sites that have the cause and the label in `selector`. Without
 * a cause, it selects all present trouble of the sites.
 */
export interface Trouble {
  cause?: string;
  bundle?: string | undefined;
  sites?: readonly string[];
  selector?: string | undefined;
  offlineFor?: string | undefined;
  isKnown: boolean;
}

const DAY_MS = 86_400_000;
const DAYS = [1, 7, 30, 90];

/** Returns null if a mark cannot select the trouble of this card. */
export function knownOfCard(card: StatusEntry): Trouble | null {
  const { key, cause, bundle, sites, label, known, began } = card;
  const isKnown = known !== undefined;
  if (sites.count === 0 || !(isKnown || needsPerson(card))) return null;
  if (sites.count === sites.first.length) return { cause, bundle, isKnown, sites: sites.first };
  if (key === BROKEN_SITES || key === LAST_SEEN_UNHEALTHY) return null;
  // A mark for dead shops must not cover a shop whose link has only just dropped.
  const offlineFor = cause === "offline" && !isKnown && began ? ageOf(began.last) : undefined;
  return { cause, bundle, isKnown, selector: label, offlineFor };
}

/** The result is rounded down, so that the site with this time is older. */
function ageOf(since: string): string {
  const minutes = Math.max(0, Math.floor((hubNow() - Date.parse(since)) / 60_000) - 1);
  return `${Math.floor(minutes / 60)}h${minutes % 60}m`;
}

export function KnownForm({ trouble: { isKnown, ...selected }, close }: { trouble: Trouble; close(): void }) {
  const { cause, bundle, selector, sites, offlineFor: offline } = selected;
  // More sites than those of the card can have its cause, so the hub counts them.
  const query = new URLSearchParams({
    ...(cause && { cause }),
    ...(bundle && { bundle }),
    ...(selector && { find: selector }),
    ...(offline && { offline }),
  });
  const { data } = useHub<SiteTable>(sites === undefined ? `/api/ui/sites?${query}` : null);
  const where =
    sites?.map(siteName).join(", ") ??
    `all ${data === null ? "sites" : formatCount(data.total, "site")}${selector ? ` with ${selector}` : ""} that ${offline ? "have been offline for as long as these" : "have it now"}`;
  const request = (field: (name: string) => string) => ({
    path: "/api/v1/known",
    body: { ...selected, until: isKnown ? null : formatTimestamp(hubNow() + Number(field("days")) * DAY_MS) },
  });
  return (
    <VerbForm
      showsResult
      {...{ close, request }}
      verb="site"
      title={isKnown ? "Remove the mark" : "Mark as known"}
      submitLabel={isKnown ? "Remove" : "Mark"}
    >
      <p>
        The trouble <b>{cause ? causeName({ cause, bundle }) : "that the hub sees now"}</b> at <b>{where}</b>{" "}
        {isKnown
          ? "can be in the headline and send alerts again."
          : "leaves the headline, and sends no new alert. It stays in the counts, and other trouble there is still news."}
      </p>
      {!isKnown && (
        <label>
          For how long
          <select name="days">
            {DAYS.map((days) => (
              <option key={days} value={days}>
                {formatCount(days, "day")}
              </option>
            ))}
          </select>
        </label>
      )}
    </VerbForm>
  );
}
