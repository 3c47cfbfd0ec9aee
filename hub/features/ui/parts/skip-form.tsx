import { useState } from "preact/hooks";
import type { RunPage } from "../../../../shared/contract/api/pages.ts";
import { runVersion, VERB } from "../../../../shared/texts/labels.ts";
import { verbEffect } from "../../../../shared/texts/verb-effect.ts";
import { siteName } from "../state/site-names.ts";
import { useFoundSites } from "./filters.tsx";
import { VerbForm } from "./verb-form.tsx";

/** The form takes a name or an id, and shows which site it has found before that can be sent. */
export function SkipForm({ run, notDone, id, close }: RunPage & { id: string; close(): void }) {
  const [typed, setTyped] = useState("");
  const found = useFoundSites(typed);
  const site = found.isTyping ? undefined : found.chosen;
  const suggestions = found.choices?.map((each) => each.id) ?? notDone.rows.map((each) => each.site);
  const request = () => ({
    path: `/api/v1/rollouts/${run.rollout}/runs/${run.id}/skip`,
    body: { id, seen: run.stateId, site: site?.id },
  });
  return (
    <VerbForm
      {...{ close, request }}
      verb="skip"
      isLoading={site === undefined}
      submitLabel={VERB.skip}
      title={`${VERB.skip} in ${run.bundle} ${runVersion(run)}`}
    >
      <p>{verbEffect(run, "skip")}</p>
      <label>
        Site
        <input
          required
          autocomplete="off"
          list="sites-to-skip"
          placeholder="name or id"
          onInput={({ currentTarget }) => setTyped(currentTarget.value)}
        />
        <datalist id="sites-to-skip">
          {suggestions.map((each) => (
            <option key={each} value={each} label={siteName(each)} />
          ))}
        </datalist>
      </label>
      <p class="quiet" role="status">
        {!found.isTyping && foundText(found)}
      </p>
    </VerbForm>
  );
}

function foundText({ chosen, choices, refusal }: ReturnType<typeof useFoundSites>): string {
  if (refusal !== null) return refusal.detail;
  if (chosen !== undefined) return `This skips ${chosen.name}${chosen.name === chosen.id ? "" : ` (${chosen.id})`}.`;
  if (choices === null) return "";
  return choices.length === 0 ? "No site matches." : "Several sites match. Choose one of them.";
}
