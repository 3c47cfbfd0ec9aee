import { HubSession } from "../../../agent/hub-link/hub-session.ts";
import type { Link } from "../../../agent/hub-link/link.ts";
import type { UnnumberedReport } from "../../../agent/hub-link/report.ts";
import type { Trust } from "../../../agent/sources/trust.ts";
import type { AgentStore } from "../../../agent/store/store.ts";
import { stringifySorted } from "../../../shared/contract/documents/canonical-json.ts";
import type { AssignmentSet } from "../../../shared/contract/messages/assignment.ts";
import { type Ack, FRAME_NAMESPACE, type TopicKind, topicOf } from "../../../shared/contract/messages/protocol.ts";
import type { TrustMessage } from "../../../shared/contract/messages/relayed-documents.ts";
import { encodeFrame, openFrame } from "../../../shared/crypto/signed-message.ts";
import type { PrivateKey } from "../../../shared/crypto/ssh-public-key.ts";
import { AppError } from "../../../shared/errors.ts";
import type { TrustedRoot } from "../../../shared/verify/root.ts";
import { verifySiteRecord } from "../../../shared/verify/site-record.ts";
import { inMemoryAgentStore } from "../../support/agent-store.ts";
import { FakeClock } from "../../support/clock.ts";
import { keys, NOW, signedSite, trustedRoot } from "../../support/fleet.ts";
import { quiet } from "../../support/quiet-log.ts";

export const BOOT = "0123456789abcdef";

export function trustUnder(root: TrustedRoot, document = signedSite()): Trust {
  const record = verifySiteRecord(document, "s-1", root);
  return { roots: new Map([[root.document.number, root]]), root, record, head: null };
}

/** A session with a simulated hub. Pass the store of another one to simulate a restart. */
export function talkingSite({
  cache: store = inMemoryAgentStore(),
  boot = BOOT,
}: {
  cache?: AgentStore;
  boot?: string;
} = {}) {
  const clock = new FakeClock(NOW);
  const sent: { kind: TopicKind; body: Record<string, unknown>; retain: boolean }[] = [];
  const relayed: TrustMessage[] = [];
  const counts = { changes: 0, pulls: 0, news: 0 };
  const line = { connected: true, isDirect: false, broken: false, acknowledged: Promise.resolve() };
  let trust = trustUnder(trustedRoot());
  const link: Link = {
    get connected() {
      return line.connected;
    },
    get isDirect() {
      return line.isDirect;
    },
    bytes: { up: 0, down: 0 },
    proxyIssuer: "CN=Filter",
    publish: async (kind, bytes, options) => {
      if (line.broken) throw new AppError("unreachable", "the line is cut");
      const topic = topicOf("shops", "s-1", kind);
      const { json } = openFrame({
        topic,
        namespace: FRAME_NAMESPACE[kind],
        bytes,
        maxBytes: 1e6,
        maxInflated: 1e6,
        keys: [keys.report.public],
      });
      sent.push({ kind, body: json as Record<string, unknown>, retain: options?.retain ?? false });
      await line.acknowledged;
    },
    close: async () => {},
  };
  const talk = new HubSession({
    store,
    clock,
    journal: () => {},
    log: quiet,
    sender: { fleet: "shops", site: "s-1", key: keys.report, format: "deflate" },
    boot,
    agent: "0.13.0",
    trust: () => trust,
    onChange: () => {
      counts.changes += 1;
    },
    requestPull: () => {
      counts.pulls += 1;
    },
    onNews: () => {
      counts.news += 1;
    },
    onTrustMessage: (message) => {
      relayed.push(message);
    },
    siteLogs: async () => ({ logs: [], more: 0 }),
    siteObjects: async () => [
      { bundle: "pos", total: 1, healthy: 1, drifted: 0, objects: [{ object: "v1 ConfigMap a/b" }] },
    ],
  });
  talk.setLink(link);
  const hear = (kind: TopicKind, json: unknown, key: PrivateKey = keys.assign, site = "s-1") =>
    talk.onMessage(
      kind,
      encodeFrame({
        topic: topicOf("shops", site, kind),
        namespace: FRAME_NAMESPACE[kind],
        json: stringifySorted(json),
        format: "plain",
        key,
      }),
    );
  return {
    cache: store,
    clock,
    talk,
    line,
    counts,
    relayed,
    hear,
    setTrust: (next: Trust) => {
      trust = next;
      talk.onTrustChange();
    },
    ack: (report: number, event: number, more: Partial<Ack> = {}) =>
      hear("down/ack", { boot, term: 1, report, event, ...more }),
    /** What was sent since the last call. */
    said: (...kinds: TopicKind[]) => sent.splice(0).filter(({ kind }) => kinds.length === 0 || kinds.includes(kind)),
    /** Codes of the refusals in the outbox. */
    refusals: () => store.nextEventBatch(100).flatMap(({ kind, code }) => (kind === "refused" ? [code] : [])),
  };
}

export function assignmentSet(changes: Partial<AssignmentSet> = {}): AssignmentSet {
  return {
    fleet: "shops",
    site: "s-1",
    term: 1,
    number: 1,
    root: 1,
    expires: "2026-12-01T00:00:00Z",
    items: [],
    ...changes,
  };
}

export function reportWith(changes: Partial<UnnumberedReport> = {}): UnnumberedReport {
  return { boot: BOOT, root: 1, record: 1, at: "2026-11-02T08:00:00Z", synced: true, items: [], ...changes };
}
