import type { Client, PublishPacket } from "aedes";

/** A site with a slow or dead connection delays the other sites for at most this long. */
const PATIENCE_MS = 1_000;

interface Sent {
  messages: number;
  acknowledged: number;
  /** Each waiting caller, with the number of the message that it waits for. */
  waiting: { message: number; arrived: () => void }[];
}

/** Sends messages to clients, and tracks which messages have arrived. */
export class Deliveries {
  private readonly sent = new WeakMap<Client, Sent>();

  /**
   * This does not wait for aedes' callback, which comes only when the client has taken the message.
   */
  send(client: Client, message: Pick<PublishPacket, "topic" | "payload" | "retain">): void {
    this.of(client).messages += 1;
    client.publish({ cmd: "publish", qos: 1, dup: false, ...message }, () => {});
  }

  /** Sends with QoS 0. QoS 1 has no benefit for messages that are neither retained nor repeated. */
  sendOnce(client: Client, message: Pick<PublishPacket, "topic" | "payload">, onSent = (): void => {}): void {
    client.publish({ cmd: "publish", qos: 0, dup: false, retain: false, ...message }, onSent);
  }

  /** Resolves when the client has acknowledged all messages so far, is too slow, or disconnects. */
  arrived(client: Client): Promise<void> {
    const sent = this.of(client);
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, PATIENCE_MS);
      const arrived = () => {
        clearTimeout(timer);
        resolve();
      };
      sent.waiting.push({ message: sent.messages, arrived });
    });
  }

  /**
   * Counting is enough, because a client acknowledges messages in order (MQTT 3.1.1, section 4.6).
   */
  acknowledge(client: Client): void {
    const sent = this.of(client);
    sent.acknowledged += 1;
    this.settle(sent, sent.acknowledged);
  }

  end(client: Client): void {
    this.settle(this.of(client), Number.POSITIVE_INFINITY);
  }

  private settle(sent: Sent, upTo: number): void {
    while (sent.waiting[0] !== undefined && sent.waiting[0].message <= upTo) sent.waiting.shift()?.arrived();
  }

  private of(client: Client): Sent {
    const known = this.sent.get(client);
    if (known !== undefined) return known;
    const sent = { messages: 0, acknowledged: 0, waiting: [] };
    this.sent.set(client, sent);
    return sent;
  }
}
