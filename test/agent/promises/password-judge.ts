import { type KubeObject, objectAt } from "../../../shared/kubernetes/kube-object.ts";
import { phaseOf } from "../../lab/kube/pods.ts";
import { labelsOf } from "../../lab/kube/selectors.ts";
import { type Change, uidOf } from "../../lab/kube/store.ts";
import { seqOf } from "./phased-bundle.ts";

/**
 * Checks what docs/reference/update-rules.md promises about Jobs that read a password, and about
 * pruned objects. It reads only the writes to the datastore, and knows nothing of the agent.
 */
export class PasswordJudge {
  readonly broken: string[] = [];
  /** The ConfigMaps that were deleted, as they were before that. */
  readonly pruned: KubeObject[] = [];
  /** The password in the Secret, and the one that `make-user` has last written into the server. */
  readonly passwords = { secret: "", server: "" };
  /** A Pod reads the Secret when it starts. By UID. */
  private readonly passwordOfPod = new Map<string, string>();
  private readonly configMaps = new Map<string, KubeObject>();
  private readonly migrated = new Set<number>();

  read({ object, before }: Change): void {
    if (object?.kind === "ConfigMap") this.configMaps.set(uidOf(object), object);
    const deleted = object === null && before !== null ? this.configMaps.get(uidOf(before)) : undefined;
    if (deleted !== undefined) this.pruned.push(deleted);
    if (object?.kind === "Secret") this.passwords.secret = atob(String(objectAt(object, "data")["password"]));
    if (object?.kind === "Pod") this.readPod(object, before === null);
  }

  /** The manual names these among what a site loses with its disk. */
  forget(): void {
    this.pruned.length = 0;
    this.migrated.clear();
  }

  private readPod(pod: KubeObject, isNew: boolean): void {
    const [job, seq] = [labelsOf(pod)["app"], seqOf(pod)];
    if (isNew) this.passwordOfPod.set(uidOf(pod), this.passwords.secret);
    if (isNew && job === "migrate" && this.migrated.has(seq)) this.broken.push(`the migration of ${seq} runs again`);
    if (phaseOf(pod) !== "Succeeded") return;
    if (job === "migrate") this.migrated.add(seq);
    else this.passwords.server = this.passwordOfPod.get(uidOf(pod)) ?? "";
  }
}
