import { useMutation } from "@tanstack/preact-query";
import type { ComponentChildren } from "preact";
import type { SiteVerbAnswer, VerbAnswer } from "../../../../shared/contract/api/verb.ts";
import { refreshAfterAction } from "../state/hub-answer.ts";
import { me, signInHref } from "../state/person.ts";
import { HubSilence } from "./hub-silence.tsx";
import { credentials, type Outcome, type Problem, sendVerb } from "./send-verb.ts";
import { Prose } from "./summary.tsx";

const REPEATED: Problem = {
  detail: "Nothing was changed, because you sent this request before.",
  fix: "To send it once more, give another reason.",
};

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
  /** Returns one or several paths, and the fields of the body other than `who` and `reason`. */
  request(field: (name: string) => string): { path: string | readonly string[]; body: object };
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
  const {
    mutate,
    data: outcome,
    isPending,
  } = useMutation({
    mutationFn: ({ path, body }: ReturnType<FormProps["request"]>) => sendVerb([path].flat(), body),
    // Unlike the callback of `mutate`, this one also runs if the person has closed the dialog.
    onSettled: refreshAfterAction,
  });
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    const field = (name: string) => String(form.get(name) ?? "").trim();
    credentials.value = { who: field("who"), token: field("token") };
    const { path, body } = request(field);
    const onSuccess = (sent: Outcome): void => {
      if (sent.kind === "refused") return;
      if (onSent !== undefined) onSent(sent.kind === "done" ? sent.answer : null);
      else if (!showsResult && problemOf(sent) === null) close();
    };
    mutate({ path, body: { reason: field("reason"), ...body } }, { onSuccess });
  };
  if (showsResult && outcome?.kind === "done")
    return <Result {...{ title, close }} text={<Prose text={(outcome.answer as SiteVerbAnswer).words} />} />;
  const problem = outcome === undefined ? null : problemOf(outcome);
  return (
    <form onSubmit={submit}>
      <h2 id="verb-title">{title}</h2>
      {children}
      <label>
        Reason
        <input
          name="reason"
          required
          pattern=".*\S.*"
          title="Write a few words."
          maxLength={300}
          autocomplete="off"
          placeholder="for the event log"
        />
      </label>
      {(me.value?.session ?? null) === null && <Credentials />}
      {problem !== null && (
        <p class="problem" role="alert">
          <Prose text={problem.detail} />
          {problem.fix !== undefined && (
            <span class="fix">
              <Prose text={problem.fix} />
            </span>
          )}
          {problem.status === 401 && (
            <span class="fix">
              <a href={signInHref()} target="_blank" rel="noopener">
                Sign in
              </a>{" "}
              in a new tab, and then send this again.
            </span>
          )}
        </p>
      )}
      <HubSilence isSent={isPending} />
      <div class="verbs">
        <button type="button" class="verb" onClick={close}>
          Cancel
        </button>
        <button type="submit" class={`verb verb-${verb} verb-sure`} disabled={isPending || isLoading}>
          {submitLabel}
        </button>
      </div>
    </form>
  );
}

function problemOf(outcome: Outcome): Problem | null {
  if (outcome.kind !== "done") return outcome.problem;
  return (outcome.answer as Pick<VerbAnswer, "isRepeated">).isRepeated ? REPEATED : null;
}

function Credentials() {
  return (
    <>
      <label>
        Token
        <input name="token" type="password" required autocomplete="off" defaultValue={credentials.value.token} />
      </label>
      <label>
        Your name, if the token is the hub's own
        <input name="who" maxLength={100} autocomplete="name" defaultValue={credentials.value.who} />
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
