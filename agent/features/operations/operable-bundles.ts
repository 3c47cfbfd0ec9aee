import { matchesLabels } from "../../../shared/contract/documents/label-selector.ts";
import { isAgentDeployment } from "../../../shared/kubernetes/agent-deployment.ts";
import { groupKindOf } from "../../../shared/kubernetes/kube-object.ts";
import type { BundleContent } from "../../sources/rendered-bundles.ts";
import type { Trust } from "../../sources/trust.ts";
import { isMoving } from "../../target/bundle-state.ts";
import type { RunningBundle } from "../../target/running-bundle.ts";
import type { OperableBundle, SiteAction } from "./operable-bundle.ts";

const RESTARTABLE: ReadonlySet<string> = new Set(["Deployment.apps", "StatefulSet.apps", "DaemonSet.apps"]);

/** Only signed documents decide what the hub may ask for: the version and the site record. */
export function operableBundleOf({ state, trust, content: contentOf, owns }: RunningBundle): OperableBundle {
  const content = contentOf(state.running);
  const repair = content?.manifest.repair;
  const isSelected = repair !== undefined && trust.record !== null && matchesLabels(repair.sites, trust.record.labels);
  const refs = content === null || "renderError" in content ? [] : content.rendered.objects.map(({ ref }) => ref);
  return {
    bundle: state.bundle,
    version: state.running.version,
    workloads: refs.filter((ref) => RESTARTABLE.has(groupKindOf(ref)) && !isAgentDeployment(ref) && owns(ref)),
    allowed: isSelected ? repair : undefined,
    // A site that is stuck on a newer version may have data that the older actions would damage.
    actions: state.committed?.digest === state.running.digest ? actionsOf(contentOf(state.committed), trust) : null,
    isMoving: isMoving(state),
  };
}

function actionsOf(content: BundleContent | null, { record }: Trust): SiteAction[] {
  if (content === null || "renderError" in content || record === null) return [];
  const { actions = {} } = content.manifest;
  return Object.entries(actions).flatMap(([name, declaration]) => {
    // An overlay can remove the Job at some sites.
    const template = content.rendered.actionJobs.find(({ path }) => path === declaration.job)?.object;
    const isAllowed = template !== undefined && matchesLabels(declaration.sites, record.labels);
    return isAllowed ? [{ name, declaration, template }] : [];
  });
}
