import type { Client, PublishPacket } from "aedes";

/** A site behind a slow or dead connection holds up the others only so long. */
const PATIENCE_MS = 1_000;

interface Sent {
  messages: number;
  acknowledged: number;
  /** Each with the number of its message. */
  waiting: { message: number; arrived: () => void }[];
}

/** Sends messages to clients, and knows which ones have arrived. */
export class Deliveries {
  private readonly sent = new WeakMap<Client, Sent>();

  /** Not awaited: aedes calls back when this client has taken the message. */
  send(client: Client, message: Pick<PublishPacket, "topic" | "payload" | "retain">): void {
    this.of(client).messages += 1;
    client.publish({ cmd: "publish", qos: 1, dup: false, ...message }, () => {});
  }

  /** With QoS 0: for messages that are neither retained nor repeated, QoS 1 brings no more. */
  sendOnce(client: Client, message: Pick<PublishPacket, "topic" | "payload">, onSent = (): void => {}): void {
    client.publish({ cmd: "publish", qos: 0, dup: false, retain: false, ...message }, onSent);
  }

  /** Resolves when the client has acknowledged all that was sent to it, or is too slow, or ends. */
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

  /** A client acknowledges messages in their order (MQTT 3.1.1, section 4.6). */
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
