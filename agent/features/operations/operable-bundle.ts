import type { ActionDeclaration } from "../../../shared/contract/documents/action.ts";
import type { BundleManifest } from "../../../shared/contract/documents/bundle-manifest.ts";
import type { KubeObject, ObjectRef } from "../../../shared/kubernetes/kube-object.ts";

/** A bundle that runs at the site, with the repairs and actions that the hub may ask for. */
export interface OperableBundle {
  bundle: string;
  version: string;
  /** The workloads that can be restarted. */
  workloads: readonly ObjectRef[];
  /** The repairs that the bundle's owners have signed for this site. */
  allowed: BundleManifest["repair"];
  /** The actions that are signed for this site, or null if the version is not committed. */
  actions: readonly SiteAction[] | null;
  isMoving: boolean;
  /** Says why the owner of the site lets no restart and no action run now. */
  ownerRefusal?: string | null | undefined;
}

export interface SiteAction {
  name: string;
  declaration: ActionDeclaration;
  /** The Job, rendered for this site. */
  template: KubeObject;
}
