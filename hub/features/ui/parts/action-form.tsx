import type { ActionAnswer } from "../../../../shared/contract/api/actions.ts";
import type { ActionView } from "../../../../shared/contract/api/site.ts";
import { siteName } from "../state/site-names.ts";
import { VerbForm } from "./verb-form.tsx";

export interface ActionRequest {
  site: string;
  bundle: string;
  action: ActionView;
  /** The id stays the same while the dialog is open, so a second click starts no second run. */
  id: string;
  /** The answer is null if it was lost. */
  onStarted(answer: ActionAnswer | null): void;
}

export function ActionForm({ site, bundle, action, id, onStarted, close }: ActionRequest & { close(): void }) {
  const { name, description, timeout, parameters } = action;
  const request = (field: (name: string) => string) => {
    const values = Object.fromEntries(Object.keys(parameters).map((key) => [key, field(key)]));
    return { path: `/api/v1/sites/${site}/run`, body: { bundle, action: name, id, parameters: values } };
  };
  const onSent = (answer: unknown): void => {
    onStarted(answer as ActionAnswer | null);
    close();
  };
  return (
    <VerbForm {...{ close, request, onSent }} submitLabel="Run" verb="site" title={`Run ${name} at ${siteName(site)}`}>
      {description !== undefined && <p>{description}</p>}
      <p class="quiet">The site runs it once, for at most {timeout}. The first answer can take 15 seconds.</p>
      {Object.entries(parameters).map(([key, { enum: values, pattern, default: usual }]) =>
        values === undefined ? (
          <label key={key}>
            {key}
            <input name={key} required defaultValue={usual} placeholder={pattern} autocomplete="off" />
          </label>
        ) : (
          <label key={key}>
            {key}
            <select name={key} required>
              {[...new Set([usual ?? "", ...values])].map((value) => (
                <option key={value}>{value}</option>
              ))}
            </select>
          </label>
        ),
      )}
    </VerbForm>
  );
}
