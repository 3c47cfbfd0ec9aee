import { type KubeObject, objectAt, objectsAt } from "../../../shared/kubernetes/kube-object.ts";
import { phaseOf } from "../../lab/kube/pods.ts";
import { labelsOf } from "../../lab/kube/selectors.ts";
import { type Change, uidOf } from "../../lab/kube/store.ts";
import { MIGRATIONS, PHASES, seqOf } from "./phased-bundle.ts";

/**
 * Checks the promises of docs/reference/update-rules.md. It reads only the writes to the
 * datastore, and knows nothing of the agent.
 */
export class Judge {
  readonly broken: string[] = [];
  /** `2 db`: this object has been complete in this version. */
  private readonly completed = new Set<string>();
  /** The version of each migration Pod that has succeeded or was never seen to fail, by UID. */
  private readonly migrations = new Map<string, number>();
  private readonly noReturn: boolean;

  constructor(noReturn: boolean) {
    this.noReturn = noReturn;
  }

  read({ object, before }: Change): void {
    if (object === null) return;
    const seq = seqOf(object);
    if (object.kind === "Pod") return this.readPod(object, seq);
    const { name } = object.metadata;
    const phase = PHASES.findIndex((names) => names.includes(name));
    if (phase === -1 || seq === 0) return;
    if (seq !== seqOf(before)) this.checkWrite(name, phase, seq);
    if (isComplete(object)) this.completed.add(`${seq} ${name}`);
  }

  private readPod(pod: KubeObject, seq: number): void {
    if (!this.noReturn || !MIGRATIONS.includes(labelsOf(pod)["app"] ?? "")) return;
    if (phaseOf(pod) === "Failed") this.migrations.delete(uidOf(pod));
    else this.migrations.set(uidOf(pod), seq);
  }

  private checkWrite(name: string, phase: number, seq: number): void {
    const earlier = PHASES.slice(0, phase).flat();
    const missing = earlier.find((each) => !this.completed.has(`${seq} ${each}`));
    if (missing !== undefined) this.broken.push(`${name} of ${seq} was written before ${missing} was complete`);
    const migrated = Math.max(0, ...this.migrations.values());
    if (seq < migrated) this.broken.push(`${name} of ${seq} was written, although ${migrated} may have migrated`);
  }
}

function isComplete(object: KubeObject): boolean {
  const status = objectAt(object, "status");
  if (object.kind === "Job") return objectsAt(status, "conditions").some(({ type }) => type === "SuccessCriteriaMet");
  if (object.kind !== "Deployment") return true;
  const counts = ["replicas", "updatedReplicas", "availableReplicas"].map((key) => status[key]);
  return status["observedGeneration"] === object.metadata["generation"] && counts.every((count) => count === 1);
}
