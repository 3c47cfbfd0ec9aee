import { useEffect, useMemo, useState } from "preact/hooks";
import type { Crash } from "../../../../shared/contract/api/crashes.ts";
import type { SiteObjectList } from "../../../../shared/contract/api/site.ts";
import { crashingLabel } from "../../../../shared/texts/crash-text.ts";
import { formatCount, type Label, podText } from "../../../../shared/texts/labels.ts";
import { AsOf } from "../parts/as-of.tsx";
import { hubNow } from "../parts/clock.tsx";
import { Fold } from "../parts/fold.tsx";
import { Icon } from "../parts/icon.tsx";
import { Loading, Refused } from "../parts/states.tsx";
import { Prose } from "../parts/summary.tsx";
import { actionsDone, useHub } from "../state/hub-answer.ts";
import { SiteLogs } from "./site-logs.tsx";
import { RestartButton } from "./site-repair.tsx";

type Bundle = SiteObjectList["bundles"][number];
type KubeObject = Bundle["objects"][number];
type Pod = KubeObject["pods"][number];

const HEALTH: Readonly<Record<KubeObject["health"], Label>> = {
  healthy: { text: "healthy", icon: "check", tone: "good" },
  progressing: { text: "progressing", icon: "arrow", tone: "moving" },
  failed: { text: "failed", icon: "cross", tone: "bad" },
};

/** The hub reuses the answer of a site for ten seconds. */
const ASK_AGAIN_MS = 12_000;

interface TreeProps {
  site: string;
  bundle: string;
  /** The tree is loaded again whenever this value changes. */
  changed: string;
  hasLogs: boolean;
  canRestart: boolean;
  /** This is the running version's last crash, if it is less than a day old. */
  crash: Crash | undefined;
}

/**
 * The objects are requested from the site when the section opens, because reports have only counts.
 */
export function SiteObjects({ isOpenAtFirst, ...tree }: TreeProps & { isOpenAtFirst: boolean }) {
  return (
    <Fold name={`objects-${tree.bundle}`} summary="Objects with health and drift" isOpenAtFirst={isOpenAtFirst}>
      <Tree {...tree} />
    </Fold>
  );
}

/** Each question uses the site's link, so the tree asks again only while something is going on. */
function Tree({ changed, ...props }: TreeProps) {
  const [round, setRound] = useState(0);
  const [refreshes, setRefreshes] = useState(0);
  const { data, refusal } = useHub<SiteObjectList>(`/api/v1/sites/${props.site}/objects`, {
    follows: "never",
    changed: `${changed} ${round} ${refreshes}`,
  });
  const at = data?.at == null ? null : Date.parse(data.at);
  // The hub's answer may be from before the change, and reports say nothing about single Pods.
  const changedAt = useMemo(hubNow, [changed, refreshes, actionsDone.value]);
  const isInFlux = data !== null && at !== null && (at < changedAt || hasTrouble(data, props.bundle));
  useEffect(() => {
    if (!isInFlux) return;
    const timer = setInterval(() => document.hidden || setRound((last) => last + 1), ASK_AGAIN_MS);
    return () => clearInterval(timer);
  }, [isInFlux]);
  if (data === null && refusal === null) return <Loading what="the objects: the hub asks the site" />;
  return (
    <div class="tree">
      {refusal === null ? data && <Objects data={data} {...props} /> : <Refused refusal={refusal} />}
      <AsOf
        at={refusal === null ? at : null}
        what={`the objects of ${props.bundle}`}
        refresh={() => setRefreshes((last) => last + 1)}
      />
    </div>
  );
}

function Objects({ data, site, bundle: name, ...row }: Omit<TreeProps, "changed"> & { data: SiteObjectList }) {
  const bundle = data.bundles.find((other) => other.bundle === name);
  if (bundle === undefined)
    return (
      <p class="quiet">
        <Prose text={data.missing ?? "The site has no objects of this bundle."} />
      </p>
    );
  const namespaces = Map.groupBy(bundle.objects, ({ namespace }) => namespace);
  return (
    <>
      <ul>
        {[...namespaces].map(([namespace, objects]) => (
          <li key={namespace}>
            <b>{namespace === "" ? "cluster" : namespace}</b>
            <ul>
              {[...Map.groupBy(objects, ({ kind }) => kind)].map(([kind, members]) => (
                <li key={kind}>
                  {kind}
                  <ul>
                    {members.map((object) => (
                      <ObjectRow key={`${object.apiVersion} ${object.name}`} {...{ site, object }} {...row} />
                    ))}
                  </ul>
                </li>
              ))}
            </ul>
          </li>
        ))}
      </ul>
      <p class="quiet">
        {bundle.more > 0 && `${formatCount(bundle.more, "more object")}. `}
        {bundle.podsMissing !== null && `The site cannot list all Pods: ${bundle.podsMissing}. `}
      </p>
    </>
  );
}

function hasTrouble({ bundles }: SiteObjectList, name: string): boolean {
  const objects = bundles.find(({ bundle }) => bundle === name)?.objects ?? [];
  return objects.some(({ health, pods }) => health !== "healthy" || pods.some((pod) => pod.health !== "healthy"));
}

function ObjectRow({
  site,
  object,
  hasLogs,
  canRestart,
  crash,
}: Omit<TreeProps, "bundle" | "changed"> & { object: KubeObject }) {
  const { kind, namespace, name, health, reason, drift, pods, morePods } = object;
  const logs = { workload: `${kind}/${name}`, namespace };
  const hasRestarted = pods.some(({ restarts }) => restarts > 0);
  const crashing = crashingLabel(object, crash);
  const { text, icon, tone } = crashing ?? HEALTH[health];
  return (
    <li class={`tone-${tone}`}>
      <Icon name={icon} /> <code>{name}</code> <span class="object-health">{text}</span>
      {reason !== null && <span class="reason object-reason">{reasonLine(reason)}</span>}
      {drift !== null && (
        <span class="object-drift tone-warn">
          <Icon name="bang" /> drifted: {drift}
        </span>
      )}
      {pods.length + morePods > 0 && (
        <ul>
          {pods.map((pod) => (
            <PodRow
              key={pod.name}
              pod={pod}
              sign={(pod.restarts > 0 && pod.health !== "failed" && crashing) || HEALTH[pod.health]}
            />
          ))}
          {morePods > 0 && <li class="quiet">{formatCount(morePods, "more Pod")}</li>}
        </ul>
      )}
      {canRestart && <RestartButton site={site} object={object} />}
      {hasLogs && (pods.length + morePods > 0 || kind === "CronJob" || kind === "Pod") && (
        <SiteLogs
          site={site}
          requests={{ Logs: logs, ...(hasRestarted && { "Logs before the restart": { ...logs, of: "previous" } }) }}
        />
      )}
    </li>
  );
}

/** The site's reason may continue the object's name, as in `is not ready`, but has its own line. */
function reasonLine(reason: string): string {
  return reason.replace(/^is /, "");
}

function PodRow({ pod, sign: { icon, tone } }: { pod: Pod; sign: Label }) {
  return (
    <li class={`tone-${tone}`}>
      <Icon name={icon} /> <code>{pod.name}</code> <span class="object-health">{podText(pod)}</span>
      {pod.reason !== null && <span class="reason object-reason">{pod.reason}</span>}
    </li>
  );
}
