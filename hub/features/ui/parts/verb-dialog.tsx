import { signal } from "@preact/signals";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import type { FreezeView, RevertView, RunView, UnfinishedRun } from "../../../../shared/contract/api/fleet.ts";
import type { FleetVerbPreview, RunPage, SitesBehind } from "../../../../shared/contract/api/pages.ts";
import { formatTimestamp } from "../../../../shared/contract/documents/schema-types.ts";
import type { FleetVerb, SiteVerb, Verb } from "../../../../shared/run-verbs.ts";
import { WAVE_VERBS } from "../../../../shared/run-verbs.ts";
import { freezesEndedByResume, freezeText, unfinishedTexts } from "../../../../shared/texts/freeze-text.ts";
import { formatCount, runVersion, SITE_VERB, VERB } from "../../../../shared/texts/labels.ts";
import { bringsVersion } from "../../../../shared/texts/revert-advice.ts";
import {
  fleetVerbEffect,
  keptVersionWarnings,
  revertEffect,
  revertWarnings,
  takeoversToApprove,
  verbEffect,
} from "../../../../shared/texts/verb-effect.ts";
import type { Answer, Refusal } from "../state/ask-hub.ts";
import { askHub } from "../state/ask-hub.ts";
import { useHub } from "../state/hub-answer.ts";
import { fleetStatus } from "../state/hub-stream.ts";
import { signInHref } from "../state/person.ts";
import { path } from "../state/router.ts";
import { siteName } from "../state/site-names.ts";
import { ActionForm, type ActionRequest } from "./action-form.tsx";
import { BehindList } from "./behind.tsx";
import { hubNow } from "./clock.tsx";
import { HubSilence } from "./hub-silence.tsx";
import type { Trouble } from "./known-form.tsx";
import { KnownForm } from "./known-form.tsx";
import { RevertForm, type RevertRequest } from "./revert-form.tsx";
import { randomId } from "./send-verb.ts";
import { SiteLink } from "./site-link.tsx";
import { SkipForm } from "./skip-form.tsx";
import { Prose } from "./summary.tsx";
import { Result, VerbForm } from "./verb-form.tsx";

type RepairRequest =
  | { site: string; repair: "restart"; workload: string; namespace: string }
  | { site: string; repair: "suspend" | "resume"; bundle: string };

type VerbRequest =
  | (RunPage & { verb: Verb })
  | RevertRequest
  | { trouble: Trouble }
  | { refusal: Refusal }
  | { isLoading: true }
  | { recordsOf: RunView }
  | { sites: readonly string[]; siteVerb: SiteVerb }
  | { revertAt: string; bundle: string; to: string }
  | RepairRequest
  | ActionRequest
  | { fleetVerb: FleetVerb; preview: FleetVerbPreview }
  | { freeze: FreezeView | null };

/** Each opening has its own id, and so its own form, state and request. */
const opened = signal<{ request: VerbRequest; id: string } | null>(null);

export function openRevert({ bundle, revertsTo }: Pick<RunView, "bundle" | "revertsTo">): void {
  open({ revertOf: bundle, to: revertsTo });
}

/** The revert of a rollout's present version is about the application. Others undo one run. */
export function openRunVerb(page: RunPage, verb: Verb): void {
  const { run, file, isNewest } = page;
  if (verb === "revert" && bringsVersion(run) && (isNewest || file?.version === run.version)) return openRevert(run);
  open({ ...page, verb });
}

/** A card only names its run, so the run is loaded first. */
export async function openStep({ rollout, id }: Pick<RunView, "rollout" | "id">, verb: Verb): Promise<void> {
  const page = await loadInDialog<RunPage>(`/api/ui/rollouts/${rollout}/runs/${id}`);
  if (page !== null) openRunVerb(page, verb);
}

/**
 * Opens a dialog that waits for the hub. Returns null after a refusal, and if the person has closed
 * the dialog or left the page, so that no form appears long after its click.
 */
async function loadInDialog<T>(address: string): Promise<T | null> {
  const request = { isLoading: true } as const;
  open(request);
  const { data, refusal } = await askHub<T>(address);
  if (opened.value?.request !== request) return null;
  if (refusal !== null) open({ refusal });
  return data;
}

export const RECORDS_ONLY = "Roll out site records only";

export function openRecordsOnly(run: RunView): void {
  open({ recordsOf: run });
}

export function openSiteRevert(site: string, bundle: string, to: string): void {
  open({ revertAt: site, bundle, to });
}

export function openSiteVerb(sites: readonly string[], siteVerb: SiteVerb): void {
  open({ sites, siteVerb });
}

export function openOperation(request: RepairRequest | ActionRequest): void {
  open(request);
}

export function openKnown(trouble: Trouble): void {
  open({ trouble });
}

/** The form appears only with its preview, so that nobody confirms it without the warnings. */
export function openFleetVerb(fleetVerb: FleetVerb): void {
  void loadInDialog<FleetVerbPreview>("/api/ui/fleet-verbs").then((preview) => {
    if (preview !== null) open({ fleetVerb, preview });
  });
}

/** Opens the dialog that cancels this freeze, or that plans a new freeze if `freeze` is null. */
export function openFreeze(freeze: FreezeView | null): void {
  open({ freeze });
}

function open(request: VerbRequest): void {
  opened.value = { request, id: randomId() };
}

function close(): void {
  opened.value = null;
}

function RevertPreview({ run, preview }: { run: RunView; preview: Answer<RevertView> }) {
  if (preview.refusal !== null) return <p class="problem">The hub cannot show the effect: {preview.refusal.detail}</p>;
  if (preview.data === null) return <p class="quiet">Counting the sites…</p>;
  const { left, jobs } = preview.data;
  return (
    <>
      <div class="effects">
        <p>
          <b>{revertEffect(preview.data)}</b>
        </p>
        {jobs.length > 0 && (
          <>
            <p>These Jobs have run, and are not undone:</p>
            <ul>
              {jobs.map(({ job, sites: count }) => (
                <li key={job}>
                  <code>{job}</code>, at {formatCount(count, "site")}
                </li>
              ))}
            </ul>
          </>
        )}
        {left.length > 0 && (
          <>
            <p>{formatCount(left.length, "site")} cannot roll back:</p>
            <ul class="left">
              {left.map(({ site, why }) => (
                <li key={site}>
                  <SiteLink id={site} /> <Prose text={why} />
                </li>
              ))}
            </ul>
          </>
        )}
      </div>
      {[...revertWarnings(preview.data, run.rollout), ...keptVersionWarnings(run, preview.data)].map((warning) => (
        <p key={warning} class="problem">
          <Prose text={`${warning}.`} />
        </p>
      ))}
    </>
  );
}

export function VerbDialog() {
  const dialog = useRef<HTMLDialogElement>(null);
  const current = opened.value;
  useEffect(() => {
    // Opening again moves the focus into a form that has replaced the wait for the hub.
    dialog.current?.close();
    if (current !== null) dialog.current?.showModal();
  }, [current]);
  // A link in the dialog leads to another page, which the dialog must not cover.
  useLayoutEffect(close, [path.value.join("/")]);
  return (
    <dialog ref={dialog} aria-labelledby="verb-title" onCancel={close}>
      {current !== null && <Form key={current.id} {...current} />}
    </dialog>
  );
}

function Form({ request, id }: { request: VerbRequest; id: string }) {
  if ("refusal" in request) {
    const { status, detail } = request.refusal;
    const text =
      status === 401 ? <a href={signInHref()}>Your sign-in has expired. Sign in again.</a> : <Prose text={detail} />;
    return <Result title="Nothing was changed" {...{ text, close }} />;
  }
  if ("isLoading" in request) return <WaitForHub />;
  if ("run" in request && request.verb === "skip") return <SkipForm {...request} {...{ id, close }} />;
  if ("run" in request) return <RunForm {...request} id={id} />;
  if ("revertOf" in request) return <RevertForm {...request} close={close} />;
  if ("trouble" in request) return <KnownForm {...request} close={close} />;
  if ("recordsOf" in request) return <RecordsForm {...request} />;
  if ("repair" in request) return <RepairForm {...request} />;
  if ("action" in request) return <ActionForm {...request} close={close} />;
  if ("freeze" in request)
    return request.freeze === null ? <FreezeForm /> : <CancelFreezeForm freeze={request.freeze} />;
  if ("revertAt" in request) return <SiteRevertForm {...request} />;
  return "sites" in request ? <SiteForm {...request} /> : <FleetForm {...request} id={id} />;
}

function WaitForHub() {
  return (
    <>
      <h2 id="verb-title">Asking the hub</h2>
      <p class="quiet">Nothing has been changed yet.</p>
      <HubSilence />
      <div class="verbs">
        <button type="button" class="verb" onClick={close}>
          Cancel
        </button>
      </div>
    </>
  );
}

function RunForm({ run, verb, resumed, id, file: rollout }: Extract<VerbRequest, { verb: Verb }> & { id: string }) {
  const path = `/api/v1/rollouts/${run.rollout}/runs/${run.id}`;
  const preview = useHub<RevertView>(verb === "revert" ? `${path}/return` : null);
  const title = VERB[verb];
  const file = verb === "start" ? rollout : undefined;
  const version = file?.version ?? runVersion(run);
  // The hub refuses these verbs if another wave has opened in the meantime.
  const isForWave = WAVE_VERBS.has(verb) && !(verb === "approve" && takeoversToApprove(run).length > 0);
  const wave = isForWave ? run.wave : null;
  const request = () => ({
    path: `${path}/${verb}`,
    body: { id, seen: run.stateId, ...(wave !== null && { wave }) },
  });
  return (
    <VerbForm
      {...{ verb, close, request }}
      isLoading={verb === "revert" && (preview.data === null || preview.refusal !== null)}
      submitLabel={title}
      title={`${title} ${run.bundle} ${version}`}
    >
      <p>
        <Prose text={verbEffect(run, verb)} />
      </p>
      {ENDS_PAUSES.has(verb) && <Pauses texts={pausesOf(run)} />}
      {verb === "revert" && <RevertPreview run={run} preview={preview} />}
      {verb === "resume" && <WaitingSites {...resumed} />}
      {file?.isStopped === true && (
        <>
          <p class="problem">
            {version} is stopped, because it was reverted or aborted. Starting it lifts the stop. To bring only new
            secrets or labels to the sites, cancel and choose "{RECORDS_ONLY}".
          </p>
          <label class="consent">
            <input type="checkbox" required />
            Lift the stop, and give {version} to the sites again
          </label>
        </>
      )}
    </VerbForm>
  );
}

const ENDS_PAUSES: ReadonlySet<Verb> = new Set(["resume", "promote", "retry"]);

function pausesOf({ heldBy = [] }: RunView): string[] {
  return heldBy.filter(({ effect }) => effect === "pauses" || effect === "suspends").map(({ words }) => words);
}

/** Whoever ends a pause must have read it, because it may be a colleague's. */
function Pauses({ texts }: { texts: readonly string[] }) {
  if (texts.length === 0) return null;
  return (
    <ul class="effects" aria-label="Pauses">
      {texts.map((text) => (
        <li key={text}>
          <Prose text={text} />
        </li>
      ))}
    </ul>
  );
}

function RecordsForm({ recordsOf: { rollout, id } }: Extract<VerbRequest, { recordsOf: RunView }>) {
  const request = () => ({ path: `/api/v1/rollouts/${rollout}/runs/${id}/start`, body: { recordsOnly: true } });
  return (
    <VerbForm {...{ close, request }} verb="start" submitLabel="Start" title={RECORDS_ONLY}>
      <p>
        The newest site records, with their secrets and labels, go through the waves of {rollout}. Each site keeps the
        version that it runs, and a stopped version stays stopped.
      </p>
    </VerbForm>
  );
}

/** Lists the sites that are behind until a person resumes. */
function WaitingSites({ groups, count }: SitesBehind) {
  if (groups.length === 0) return null;
  return (
    <div class="effects">
      <p>
        <b>{formatCount(count, "site")} would get another version:</b>
      </p>
      <BehindList groups={groups} count={count} />
      {groups.some(({ reason }) => reason === "restore") && (
        <p class="problem">
          If one of these versions was reverted after the backup, revert it again before you resume.
        </p>
      )}
    </div>
  );
}

function SiteForm({ sites, siteVerb }: Extract<VerbRequest, { siteVerb: SiteVerb }>) {
  const [{ title, effect }, isOneOfMany] = [SITE_VERB[siteVerb], sites.length > 1];
  const [seenAt] = useState(fleetStatus.value?.now);
  const body = siteVerb === "release" ? { seenAt } : {};
  const request = () => ({ path: sites.map((site) => `/api/v1/sites/${site}/${siteVerb}`), body });
  const names = sites.map(siteName).join(", ");
  return (
    <VerbForm
      {...{ close, request }}
      showsResult
      submitLabel={title}
      verb="site"
      title={`${title} ${isOneOfMany ? formatCount(sites.length, "site") : names}`}
    >
      <p>{effect}</p>
      {isOneOfMany && <p class="effects">This applies to each of {names}.</p>}
    </VerbForm>
  );
}

function SiteRevertForm({ revertAt: site, bundle, to }: Extract<VerbRequest, { revertAt: string }>) {
  const request = () => ({ path: `/api/v1/sites/${site}/revert`, body: { bundle, to } });
  return (
    <VerbForm
      showsResult
      {...{ close, request }}
      submitLabel="Revert"
      verb="revert"
      title={`Revert ${bundle} at ${siteName(site)}`}
    >
      <p>
        This site rolls back to{" "}
        <b>
          {bundle} {to}
        </b>
        , and stays there until you retry it or a run gives it another version. Its data stays as it is, also after a
        phase with <code>noReturn</code>.
      </p>
    </VerbForm>
  );
}

const REPAIR: Readonly<Record<RepairRequest["repair"], { title: string; effect: string }>> = {
  restart: { title: "Restart", effect: "Its Pods are replaced, as in an update. The answer can take 15 seconds." },
  suspend: {
    title: "Suspend",
    effect: "Manual changes to its objects stay, and it gets no new version. At the end the changes are undone.",
  },
  resume: { title: "Resume", effect: "Manual changes in the cluster are undone now." },
};

function RepairForm({ site, repair, ...target }: RepairRequest) {
  const { title, effect } = REPAIR[repair];
  const request = (field: (name: string) => string) => ({
    path: `/api/v1/sites/${site}/${repair}`,
    body: { ...target, ...(repair === "suspend" && { for: field("for") }) },
  });
  const name = "workload" in target ? target.workload : target.bundle;
  return (
    <VerbForm
      showsResult
      {...{ close, request }}
      submitLabel={title}
      verb="site"
      title={`${title} ${name} at ${siteName(site)}`}
    >
      <p>{effect}</p>
      {repair === "suspend" && (
        <label>
          For how long, such as 30m or 2h
          <input
            name="for"
            required
            pattern="(\d+[dhms])+"
            title="Write a time such as 30m or 2h."
            defaultValue="1h"
            autocomplete="off"
          />
        </label>
      )}
    </VerbForm>
  );
}

function FleetForm({ fleetVerb: verb, preview, id }: Extract<VerbRequest, { fleetVerb: FleetVerb }> & { id: string }) {
  const fleet = fleetStatus.value;
  // A pause that begins later must not slip into the list unread. A freeze has its own checkbox.
  const [seen] = useState(fleet?.paused?.by.filter(({ isFreeze }) => !isFreeze) ?? []);
  const pauses = [...seen, ...(fleet?.paused?.by.filter(({ isFreeze }) => isFreeze) ?? [])];
  const request = () => ({ path: `/api/v1/fleet/${verb}`, body: verb === "resume" ? { id, pauses } : {} });
  if (fleet === null) return null;
  // A freeze can begin while the dialog is open, so a click on the button is not enough consent.
  const freezes = verb === "resume" && !fleet.isRestored ? freezesEndedByResume({ ...fleet, runs: [], sites: [] }) : [];
  return (
    <VerbForm {...{ verb, close, request }} submitLabel={VERB[verb]} title={`${VERB[verb]} all rollouts`}>
      <p>{verb === "pause" ? preview.pause : fleetVerbEffect({ ...fleet, runs: [] }, verb)}</p>
      {verb === "resume" && <Pauses texts={seen.map(({ who, reason }) => `Paused by ${who}: ${reason}`)} />}
      {verb === "resume" && (fleet.paused?.by ?? []).every(({ isFreeze }) => isFreeze) && (
        <WaitingSites {...preview.resumed} />
      )}
      {freezes.length > 0 && <p class="problem">The fleet is frozen. If you resume, the freeze ends now.</p>}
      {freezes.map((freeze) => (
        <label key={freezeText(freeze, null)} class="consent">
          <input type="checkbox" required />
          End the freeze {freezeText(freeze, Date.parse(fleet.now))}
        </label>
      ))}
    </VerbForm>
  );
}

function FreezeForm() {
  const { timeZone } = new Intl.DateTimeFormat().resolvedOptions();
  const instant = (local: string): string => formatTimestamp(Date.parse(local));
  const [from, setFrom] = useState("");
  const { data } = useHub<UnfinishedRun[]>(`/api/ui/unfinished?at=${Date.parse(from) ? instant(from) : ""}`);
  const request = (field: (name: string) => string) => ({
    path: "/api/v1/fleet/pause",
    body: { ...(field("from") !== "" && { from: instant(field("from")) }), until: instant(field("until")) },
  });
  return (
    <VerbForm {...{ close, request }} verb="pause" submitLabel="Freeze" title="Plan a freeze">
      <p>All rollouts pause between these times, and then continue. An emergency with its approvals passes.</p>
      <label>
        From ({timeZone}; empty for now)
        <input name="from" type="datetime-local" onInput={({ currentTarget }) => setFrom(currentTarget.value)} />
      </label>
      <label>
        Until ({timeZone})
        <input name="until" type="datetime-local" required />
      </label>
      {unfinishedTexts(data ?? []).map((text) => (
        <p key={text} class="problem">
          {text}
        </p>
      ))}
    </VerbForm>
  );
}

function CancelFreezeForm({ freeze }: { freeze: FreezeView }) {
  // The hub cancels all freezes that begin at the same time.
  const [freezes] = useState(fleetStatus.value?.freezes.filter(({ from }) => from === freeze.from) ?? [freeze]);
  const request = () => ({ path: "/api/v1/fleet/resume", body: { freeze: freeze.from, pauses: freezes } });
  return (
    <VerbForm {...{ close, request }} verb="resume" submitLabel="Remove" title="Cancel the freeze">
      {freezes.map((each) => (
        <p key={freezeText(each, null)}>The freeze {freezeText(each, hubNow())}, will not begin.</p>
      ))}
    </VerbForm>
  );
}
