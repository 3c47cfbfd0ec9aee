import { parseTopic } from "../../shared/contract/messages/protocol.ts";

/** Defines which topics a site may use. Each rule returns the violation, if there is one. */

interface Message {
  topic: string;
  qos?: 0 | 1 | 2;
}

export const UNKNOWN_SITE = "is not known to this hub, or is retired; enrol it, or correct its fleet and site id";

/** A site publishes to its own `up/` and `presence` topics. */
export function publishViolation(fleet: string, site: string, packet: Message): string | undefined {
  if (packet.qos === 2) return `publishes with QoS 2; this protocol uses 1`;
  const kind = topicKindOfSite(fleet, site, packet.topic);
  if (kind === undefined || kind.startsWith("down/")) return `may not publish on ${quote(packet.topic)}`;
  return undefined;
}

/** Returns the filter that matches all messages from the hub to the site. */
export function siteFilter(fleet: string, site: string): string {
  return `skerry/1/${fleet}/${site}/down/#`;
}

/** A site subscribes to its own `down/#` and the fleet's `all/#`. */
export function subscribeViolation(fleet: string, site: string, filter: string): string | undefined {
  if (filter === siteFilter(fleet, site) || filter === `skerry/1/${fleet}/all/#`) return undefined;
  return `may not subscribe to ${quote(filter)}`;
}

/** A retired site still gets documents, because its record tells it that it is retired. */
export function reachesRetiredSite(topic: string): boolean {
  return parseTopic(topic).kind === "down/trust";
}

export function connectViolation(
  fleet: string,
  packet: {
    clientId: string;
    protocolVersion?: number | undefined;
    keepalive?: number | undefined;
    will?: Message | undefined;
  },
): string | undefined {
  // The rules for topics do not know the aliases, delayed wills and sessions of MQTT 5.
  if (packet.protocolVersion === 5) return "connects with MQTT 5, but the hub speaks only MQTT 3.1.1";
  // Without pings, a lost connection would never be noticed.
  if (!packet.keepalive) return "connects without a keepalive";
  const will = packet.will && publishViolation(fleet, packet.clientId, packet.will);
  return will && `has an invalid will: it ${will}`;
}

function topicKindOfSite(fleet: string, site: string, topic: string): string | undefined {
  try {
    const parsed = parseTopic(topic);
    return parsed.fleet === fleet && parsed.site === site ? parsed.kind : undefined;
  } catch {
    return undefined;
  }
}

function quote(topic: string): string {
  return JSON.stringify(topic.slice(0, 200));
}
