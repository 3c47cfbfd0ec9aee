import { useRef, useState } from "preact/hooks";
import type { BundleDetails } from "../../../../shared/contract/api/bundle.ts";
import type { BundleRevertView } from "../../../../shared/contract/api/bundle-revert.ts";
import {
  choiceText,
  groupText,
  leftTexts,
  revertHeadline,
  revertRemarks,
  revertResult,
} from "../../../../shared/texts/revert-text.ts";
import { stillInMainText } from "../../../../shared/texts/source-revert.ts";
import { useHub } from "../state/hub-answer.ts";
import { Prose } from "./summary.tsx";
import { Result, VerbForm } from "./verb-form.tsx";

export interface RevertRequest {
  revertOf: string;
  to?: string | undefined;
}

const MAX_CHOICES = 20;

/** This form does the same as `skerry revert`. */
export function RevertForm({ revertOf: bundle, to: suggested, close }: RevertRequest & { close(): void }) {
  const path = `/api/v1/bundles/${bundle}/revert`;
  const [picked, setTo] = useState(suggested);
  const [done, setDone] = useState<BundleRevertView | null>();
  const usual = useHub<BundleRevertView>(path);
  // The hub's default follows each release, but the target must stay what the person saw first.
  const firstDefault = useRef<string | null>(null);
  firstDefault.current ??= usual.data?.to ?? null;
  const to = picked ?? firstDefault.current ?? undefined;
  const isUsual = to === undefined || to === usual.data?.to;
  const chosen = useHub<BundleRevertView>(isUsual ? null : `${path}?to=${encodeURIComponent(to)}`);
  const { data, refusal } = isUsual ? usual : chosen;
  const firstSeen = useRef(new Map<string | undefined, BundleRevertView>());
  if (data !== null && !firstSeen.current.has(picked)) firstSeen.current.set(picked, data);
  const seenVersions = firstSeen.current.get(picked)?.versions ?? [];
  const added = data?.versions.filter((version) => !seenVersions.includes(version)) ?? [];
  const details = useHub<BundleDetails>(`/api/v1/bundles/${bundle}?last=${MAX_CHOICES}`).data;
  const title = `Revert ${bundle}`;
  if (done !== undefined) return <Result {...{ title, close }} text={<Outcome view={done} />} />;
  const request = () => ({ path, body: { ...(data?.to && { to: data.to }), seen: data?.stateId } });
  return (
    <VerbForm
      {...{ title, close, request }}
      verb="revert"
      submitLabel="Revert"
      isLoading={data === null || refusal !== null || data.runs.length === 0}
      onSent={(answer) => setDone(answer as BundleRevertView | null)}
    >
      {usual.data?.choices && <p>The rollouts have different versions. Choose the version to revert to:</p>}
      {usual.data?.choices?.map((choice) => (
        <label key={choice.to} class="consent">
          <input type="radio" name="to" checked={choice.to === to} onChange={() => setTo(choice.to)} />
          {choiceText(choice)}
        </label>
      ))}
      {details !== null && <TargetChoice details={details} shown={data} to={to} setTo={setTo} />}
      {refusal !== null && <p class="problem">The hub cannot show the effect: {refusal.detail}</p>}
      {refusal === null && data === null && <p class="quiet">Counting the sites…</p>}
      {refusal === null && data !== null && data.choices === undefined && <Preview view={data} />}
      {added.map((version) => (
        <label key={version} class="consent">
          <input type="checkbox" required />
          Also revert {version}, which somebody has released since you opened this dialog
        </label>
      ))}
    </VerbForm>
  );
}

interface ChoiceProps {
  details: BundleDetails;
  /** This is the preview of the revert to `to`, once it has loaded. */
  shown: BundleRevertView | null;
  to: string | undefined;
  setTo(version: string): void;
}

/** A version to which a revert would change nothing is no choice, even as the hub's default. */
function TargetChoice({ details: { revertTargets = [], versions }, shown, to, setTo }: ChoiceProps) {
  const chosen = shown?.runs.length === 0 ? undefined : to;
  const targets = chosen === undefined || revertTargets.includes(chosen) ? revertTargets : [chosen, ...revertTargets];
  if (targets.every((target) => target === chosen)) return null;
  const subjectOf = (target: string) => versions.find(({ version }) => version === target)?.published?.change?.subject;
  return (
    <label>
      Revert to
      <select value={chosen ?? ""} onChange={({ currentTarget }) => setTo(currentTarget.value)}>
        {chosen === undefined && (
          <option value="" disabled>
            choose a version
          </option>
        )}
        {targets.map((target) => (
          <option key={target} value={target}>
            {[target, subjectOf(target)].filter(Boolean).join(": ")}
          </option>
        ))}
      </select>
    </label>
  );
}

function Preview({ view }: { view: BundleRevertView }) {
  return (
    <>
      <div class="effects">
        <p>
          <b>{revertHeadline(view)}</b>
        </p>
        <ul>
          {view.groups.map(groupText).map((text) => (
            <li key={text}>
              <Prose text={text} />
            </li>
          ))}
        </ul>
      </div>
      {[...leftTexts(view), ...revertRemarks(view)].map((text) => (
        <p key={text} class="problem">
          <Prose text={text} />
        </p>
      ))}
    </>
  );
}

/** `view` is null if the hub's answer was lost. */
function Outcome({ view }: { view: BundleRevertView | null }) {
  if (view === null) return <>The hub has not answered. It is safe to send the same revert again.</>;
  const { bundle, to, versions } = view;
  const inMain = to === null || versions.length === 0 ? "" : ` ${stillInMainText({ bundle, to })}`;
  return <Prose text={revertResult(view) + inMain} />;
}
