import type { KubeObject } from "../../shared/kubernetes/kube-object.ts";
import type { KindRef, Kube, WatchEvent } from "./kube.ts";

/**
 * Calls `onObject` for each object of a kind. It uses the initial list of a watch, which comes in
 * pages and so takes little memory, and then ends the watch.
 */
export async function eachObject(
  kube: Pick<Kube, "watch">,
  kind: KindRef,
  namespace: string,
  onObject: (object: KubeObject) => void,
): Promise<void> {
  const end = new AbortController();
  const onEvent = (event: WatchEvent): void => (event.type === "added" ? onObject(event.object) : end.abort());
  await kube.watch(kind, { namespace, signal: end.signal, onEvent });
}
