import type { SiteOperation } from "../../../../shared/contract/api/site.ts";
import { openOperation, openSiteRevert } from "../parts/verb-dialog.tsx";
import { mayUse } from "../state/person.ts";

const RESTARTABLE: ReadonlySet<string> = new Set(["Deployment", "StatefulSet", "DaemonSet"]);

interface Workload {
  apiVersion: string;
  kind: string;
  namespace: string;
  name: string;
}

export function RestartButton({ site, object }: { site: string; object: Workload }) {
  const { apiVersion, kind, namespace, name } = object;
  if (apiVersion !== "apps/v1" || !RESTARTABLE.has(kind)) return null;
  const open = () => openOperation({ site, repair: "restart", workload: `${kind}/${name}`, namespace });
  return (
    <div class="site-logs">
      <button type="button" class="verb" aria-label={`Restart ${name}`} onClick={open}>
        Restart
      </button>
    </div>
  );
}

interface RepairProps {
  site: string;
  bundle: string;
  operations: readonly SiteOperation[];
  /** This is the version to which the hub would send the site back, if it would accept that. */
  revertsTo: string | undefined;
}

export function RepairButtons({ site, bundle, operations, revertsTo }: RepairProps) {
  return (
    <div class="site-logs">
      {operations.includes("suspend") && (
        <button type="button" class="verb" onClick={() => openOperation({ site, repair: "suspend", bundle })}>
          Suspend {bundle}
        </button>
      )}
      {revertsTo !== undefined && mayUse("revert") && (
        <button type="button" class="verb" onClick={() => openSiteRevert(site, bundle, revertsTo)}>
          Revert {bundle} here
        </button>
      )}
      {operations.includes("resume") && (
        <button type="button" class="verb" onClick={() => openOperation({ site, repair: "resume", bundle })}>
          End the suspension of {bundle}
        </button>
      )}
    </div>
  );
}
