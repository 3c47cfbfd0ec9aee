import type { ComponentChildren } from "preact";
import { incompleteText } from "../../../../shared/texts/time-text.ts";
import type { Refusal } from "../state/ask-hub.ts";
import { seesOnlyPart, signInHref } from "../state/person.ts";
import { hubNow } from "./clock.tsx";
import { Icon } from "./icon.tsx";
import { Prose } from "./summary.tsx";

/** Shows grey bars as a placeholder while content is loading. */
export function Loading({ what }: { what: string }) {
  return (
    <div class="loading" role="status">
      <span class="hidden">Loading {what}…</span>
      <i />
      <i />
      <i />
    </div>
  );
}

/** Shows a message in place of a page, or of a part of a page. */
export function Notice({ title, children }: { title: string; children: ComponentChildren }) {
  return (
    <div class="notice" role="alert">
      <Icon name="bang" />
      <div>
        <strong>{title}</strong>
        <p>{children}</p>
      </div>
    </div>
  );
}

/** Shows why a request to the hub failed, and what to do. */
export function Refused({ refusal: { status, detail, fix } }: { refusal: Refusal }) {
  if (status === 401) return <SignedOut />;
  return (
    <Notice title={status === 404 ? "Not found" : status === 403 ? "Not allowed" : "No answer"}>
      <Prose text={detail} />
      {status === 404 && seesOnlyPart() && <span class="fix">If it exists, your role does not cover it.</span>}
      {fix !== undefined && (
        <span class="fix">
          <Prose text={fix} />
        </span>
      )}
    </Notice>
  );
}

/** Says from when a list is complete, if the hub has deleted a part of it. */
export function Incomplete({ what, since }: { what: string; since: string | undefined }) {
  return since === undefined ? null : (
    <p class="in-common tone-warn">
      <Icon name="bang" /> {incompleteText(what, since, hubNow())}.
    </p>
  );
}

export function SignedOut() {
  return (
    <Notice title="You are signed out">
      <a href={signInHref()}>Sign in</a> to continue on this page.
    </Notice>
  );
}

export function NoSites() {
  return (
    <p class="empty-state">
      The fleet has no sites yet. To add one, run <code>skerry join create NAME</code>.
    </p>
  );
}
