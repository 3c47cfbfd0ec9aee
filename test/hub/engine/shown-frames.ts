import { stringifySorted } from "../../../shared/contract/documents/canonical-json.ts";
import { FRAME_NAMESPACE, topicOf } from "../../../shared/contract/messages/protocol.ts";
import { encodeFrame } from "../../../shared/crypto/signed-message.ts";
import { keys } from "../../support/fleet.ts";
import { FLEET } from "./fake-site.ts";

/** A frame that a hub of this fleet sent to a site, as the site includes it in a hello. */
export function signedByHub(site: string, kind: "down/ack" | "down/assign", body: object, key = keys.assign): string {
  const topic = topicOf(FLEET, site, kind);
  const frame = encodeFrame({
    topic,
    namespace: FRAME_NAMESPACE[kind],
    json: stringifySorted(body),
    format: "deflate",
    key,
  });
  return Buffer.from(frame).toString("base64");
}

export const ackBody = (report: number, event: number, term = 1) => ({ boot: "0123456789abcdef", term, report, event });
export const setOf = (site: string, term: number, number: number) => {
  return { fleet: FLEET, site, term, number, root: 1, expires: "2026-12-01T00:00:00Z", items: [] };
};
