/** This file connects a tab to the stream of its browser, or else to a stream of its own. */
import { VERSION } from "../../../../shared/version.ts";
import { SharedStream, type StreamMessage, type Subscription } from "./shared-stream.ts";

/** Proxies limit the length of an address, and one long search must not fail the other tabs. */
const MAX_SHARED_QUERY_LENGTH = 400;

/** Unlike Web Locks and service workers, shared workers also exist on a page without TLS. */
let hasWorker = typeof SharedWorker !== "undefined";
let line: { port: MessagePort; isShared: boolean } | null = null;
let current: { subscription: Subscription; onMessage(message: StreamMessage): void } | null = null;
let subscriptions = 0;

/** Replaces the tab's last subscription. The first update has the whole view of the page. */
export function subscribe(page: Omit<Subscription, "number">, onMessage: (message: StreamMessage) => void): void {
  subscriptions += 1;
  const subscription = { ...page, number: subscriptions };
  const isShared = hasWorker && page.query.length <= MAX_SHARED_QUERY_LENGTH;
  if (line?.isShared !== isShared) unsubscribe();
  line ??= { port: listenTo(isShared ? workerPort() : ownPort()), isShared };
  current = { subscription, onMessage };
  send(subscription);
}

/** The next subscription connects again, which also replaces a worker that has crashed. */
export function unsubscribe(): void {
  send(null);
  line?.port.close();
  line = null;
  current = null;
}

function send(subscription: Subscription | null): void {
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a port has no origin
  line?.port.postMessage(subscription);
}

function listenTo(port: MessagePort): MessagePort {
  port.addEventListener("message", ({ data }: MessageEvent<StreamMessage & Pick<Subscription, "number">>) => {
    if (data.number === current?.subscription.number) current.onMessage(data);
  });
  port.start();
  return port;
}

function workerPort(): MessagePort {
  // A tab from before an upgrade of the hub keeps its old worker alive, so the name must differ.
  const worker = new SharedWorker("/stream-worker.js", { name: `Skerry ${VERSION}` });
  worker.addEventListener("error", () => {
    hasWorker = false;
    if (current !== null) subscribe(current.subscription, current.onMessage);
  });
  return worker.port;
}

function ownPort(): MessagePort {
  const { port1, port2 } = new MessageChannel();
  new SharedStream().serve(port2);
  return port1;
}
