import { signal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import type { SiteVerbAnswer, VerbAnswer } from "../../../shared/api/verb.ts";
import { withSiteNames } from "../../../shared/texts/site-words.ts";
import { askHub, type Refusal, refusalOf } from "../state/hub-answer.ts";
import { me, signInHref } from "../state/person.ts";
import { siteNames } from "../state/site-names.ts";

const problem = signal<(Pick<Refusal, "detail"> & Partial<Refusal>) | null>(null);
/** Holds the hub's response to the request. */
const result = signal<string | null>(null);
const sending = signal(false);
/** Keeps the credentials of a person who is not signed in until the page is closed. */
const person = signal({ who: "", token: "" });

const REPEATED = {
  detail: "Nothing was changed, because you sent this request before.",
  fix: "To send it once more, give another reason.",
};

export function clearResult(): void {
  problem.value = null;
  result.value = null;
}

/** Returns a request with the credentials that the person has last entered, if any. */
export function postAsPerson(body: object): RequestInit {
  const { who, token } = person.value;
  return {
    method: "POST",
    headers: { "content-type": "application/json", ...(token !== "" && { authorization: `Bearer ${token}` }) },
    body: JSON.stringify({ ...(who !== "" && { who }), ...body }),
  };
}

interface FormProps {
  title: string;
  submitLabel: string;
  /** Sets the style of the submit button. */
  verb: string;
  children: ComponentChildren;
  close(): void;
  /** Makes the form show the hub's response, for commands whose effect the page does not show. */
  showsResult?: boolean;
  /** The form cannot be sent while it does not yet show what the request would do. */
  isLoading?: boolean;
  /** Takes the hub's response, which is null if it was lost and the request may have arrived. */
  onSent?: ((response: unknown) => void) | undefined;
  /**
   * Returns the path of the request, and the fields of its body other than `who` and `reason`. The
   * paths in `also` get the same reason, even if the state of the first one does not allow it.
   */
  request(field: (name: string) => string): { path: string; body: object; also?: readonly string[] };
}

export function VerbForm({
  title,
  submitLabel,
  verb,
  children,
  showsResult = false,
  isLoading = false,
  close,
  request,
  onSent,
}: FormProps) {
  if (result.value !== null) return <Result {...{ title, close }} text={result.value} />;
  return (
    <form onSubmit={(event) => void submit(event, { showsResult, close, request, onSent })}>
      <h2 id="verb-title">{title}</h2>
      {children}
      <label>
        Reason
        <input name="reason" required maxLength={300} autocomplete="off" placeholder="for the event log" />
      </label>
      {(me.value?.session ?? null) === null && <Credentials />}
      {problem.value !== null && (
        <p class="problem" role="alert">
          {withSiteNames(problem.value.detail, siteNames.value)}
          {problem.value.fix !== undefined && <span class="fix">{problem.value.fix}</span>}
          {problem.value.status === 401 && (
            <span class="fix">
              <a href={signInHref()} target="_blank" rel="noopener">
                Sign in
              </a>{" "}
              in a new tab, and then send this again.
            </span>
          )}
        </p>
      )}
      <div class="verbs">
        <button type="button" class="verb" onClick={close}>
          Cancel
        </button>
        <button type="submit" class={`verb verb-${verb} verb-sure`} disabled={sending.value || isLoading}>
          {submitLabel}
        </button>
      </div>
    </form>
  );
}

function Credentials() {
  return (
    <>
      <label>
        Token
        <input name="token" type="password" required autocomplete="off" defaultValue={person.value.token} />
      </label>
      <label>
        Your name, if the token is the hub's own
        <input name="who" maxLength={100} autocomplete="name" defaultValue={person.value.who} />
      </label>
    </>
  );
}

export function Result({ title, close, text }: Pick<FormProps, "title" | "close"> & { text: ComponentChildren }) {
  return (
    <>
      <h2 id="verb-title">{title}</h2>
      <p class="done" role="status">
        {text}
      </p>
      <div class="verbs">
        <button type="button" class="verb" onClick={close} autofocus>
          Close
        </button>
      </div>
    </>
  );
}

/** The hub's own advice is for programs. */
function askToSignIn(token: string): void {
  const why = token === "" ? "Your sign-in has expired" : "The hub does not know this token";
  problem.value = { status: 401, detail: `${why}, so nothing was changed.` };
  me.value = null;
}

const UNKNOWN_OUTCOME = {
  detail: "The connection failed. The hub may still have received the request.",
  fix: "Check the state before you try again.",
};

/** A load balancer also answers like this if the hub has stopped or frozen with the request. */
function isOutcomeUnknown({ status, headers }: Response): boolean {
  return status >= 500 && headers.get("content-type")?.includes("problem+json") !== true;
}

async function submit(
  event: SubmitEvent,
  { showsResult, close, request, onSent }: Pick<FormProps, "showsResult" | "close" | "request" | "onSent">,
): Promise<void> {
  event.preventDefault();
  const form = new FormData(event.currentTarget as HTMLFormElement);
  const field = (name: string) => String(form.get(name) ?? "").trim();
  const [who, token] = [field("who"), field("token")];
  person.value = { who, token };
  clearResult();
  sending.value = true;
  const { path, body, also = [] } = request(field);
  try {
    const response = await fetch(path, postAsPerson({ reason: field("reason"), ...body }));
    const refusals = also.length > 0 && response.status === 409 ? [(await refusalOf(response)).detail] : [];
    for (const other of response.ok || refusals.length > 0 ? also : []) {
      const { refusal } = await askHub(other, postAsPerson({ reason: field("reason") }));
      if (refusal !== null) refusals.push(refusal.detail);
    }
    const outcome = refusals.length > also.length ? "Nothing was changed" : "This was done only in part";
    if (refusals.length > 0) problem.value = { detail: `${outcome}: ${refusals.join("; ")}` };
    else if (response.status === 401) askToSignIn(token);
    else if (onSent !== undefined && response.status >= 500) onSent(null);
    else if (isOutcomeUnknown(response)) problem.value = UNKNOWN_OUTCOME;
    else if (!response.ok) problem.value = await refusalOf(response);
    else if (onSent !== undefined) onSent(await response.json());
    else if (showsResult) result.value = ((await response.json()) as SiteVerbAnswer).words;
    else if (((await response.json()) as Pick<VerbAnswer, "isRepeated">).isRepeated) problem.value = REPEATED;
    else close();
  } catch {
    if (onSent !== undefined) return onSent(null);
    problem.value = UNKNOWN_OUTCOME;
  } finally {
    sending.value = false;
  }
}
