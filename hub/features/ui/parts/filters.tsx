import type { SiteTable, SiteTableRow } from "../../../../shared/contract/api/pages.ts";
import type { Refusal } from "../state/ask-hub.ts";
import { useHub, useSettled } from "../state/hub-answer.ts";
import { hrefWith, queryValue, setQuery } from "../state/router.ts";

const MAX_CHOICES = 8;

interface FieldProps {
  label: string;
  /** The field keeps its value in this parameter of the URL. */
  name: string;
  type?: "search" | "date";
  placeholder?: string;
}

/** A new value shows the first page of the list. */
export function FilterField({ label, name, type = "search", placeholder }: FieldProps) {
  return (
    <label>
      {label}
      <input
        type={type as "search"}
        value={queryValue(name) ?? ""}
        placeholder={placeholder}
        onInput={({ currentTarget: { value } }) =>
          setQuery({ before: null, from: null, [name]: value || null }, "replace")
        }
      />
    </label>
  );
}

interface FoundSites {
  /** This is null until the hub has answered. */
  choices: SiteTableRow[] | null;
  /** Is set if the text means only one of the sites. */
  chosen: SiteTableRow | undefined;
  refusal: Refusal | null;
  /** While this is true, the other fields are still about an earlier text. */
  isTyping: boolean;
}

/** Finds the sites that a person may mean with a name, an id, or other words of a search. */
export function useFoundSites(typed: string, except?: string): FoundSites {
  const wanted = typed.trim().toLowerCase();
  const text = useSettled(wanted);
  const { data, refusal } = useHub<SiteTable>(text ? `/api/ui/sites?sort=site&find=${encodeURIComponent(text)}` : null);
  const choices = data?.rows.filter(({ id }) => id !== except) ?? null;
  const exact = choices?.filter(({ id, name }) => id === text || name.toLowerCase() === text);
  const [chosen] = [exact, choices].find((some) => some?.length === 1) ?? [];
  return { choices, chosen, refusal, isTyping: text !== wanted };
}

/** A click puts the id of a site into the parameter `name`. */
export function SiteChoices({ name, choices }: { name: string; choices: readonly SiteTableRow[] }) {
  return (
    <span class="tags">
      {choices.slice(0, MAX_CHOICES).map((site) => (
        <a key={site.id} href={hrefWith({ [name]: site.id })} title={site.id}>
          {site.name}
        </a>
      ))}
    </span>
  );
}
