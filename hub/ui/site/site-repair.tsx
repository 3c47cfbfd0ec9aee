import { openOperation, openSiteRevert } from "../parts/verb-dialog.tsx";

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
  isSuspended: boolean;
  canSuspend: boolean;
  /** Is true if the site runs its assigned version, and may have an earlier one to roll back to. */
  canRevert: boolean;
}

export function RepairButtons({ site, bundle, isSuspended, canSuspend, canRevert }: RepairProps) {
  return (
    <div class="site-logs">
      {canSuspend && (
        <button type="button" class="verb" onClick={() => openOperation({ site, repair: "suspend", bundle })}>
          Suspend {bundle}
        </button>
      )}
      {canRevert && !isSuspended && (
        <button type="button" class="verb" onClick={() => openSiteRevert(site, bundle)}>
          Revert {bundle} here
        </button>
      )}
      {isSuspended && (
        <button type="button" class="verb" onClick={() => openOperation({ site, repair: "resume", bundle })}>
          End the suspension of {bundle}
        </button>
      )}
    </div>
  );
}
