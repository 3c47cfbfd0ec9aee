import { parseTopic } from "../../shared/contract/messages/protocol.ts";
import type { Bus } from "./bus.ts";
import type { Broker } from "./embedded-broker.ts";

/**
 * Both brokers get each message, because a site may move from one to the other at any moment. The
 * result for a site at the embedded broker does not depend on the cluster.
 */
export function publishToBoth(embedded: Broker, cluster: Bus): Bus["publish"] {
  return async (topic, ...message) => {
    const atCluster = cluster.publish(topic, ...message);
    atCluster.catch(() => {});
    await embedded.publish(topic, ...message);
    if (!embedded.hasSite(parseTopic(topic).site)) await atCluster;
  };
}
