import { connect } from "node:net";
import type { Duplex } from "node:stream";
import type { Connection, ConnectionEvents } from "../../../agent/hub-link/reconnect.ts";
import { topicOf } from "../../../shared/contract/messages/protocol.ts";
import { AppError } from "../../../shared/errors.ts";
import { CONNACK, connectPacket, PUBACK, publishPacket, SUBACK, subscribePacket } from "../../hub/broker/raw.ts";
import { FLEET } from "./site.ts";

const EMPTY = Buffer.alloc(0);
const PUBLISH = 0x30;
const QOS_1 = 0x02;
const KEEPALIVE_SECONDS = 3600;
/** As `agent/hub-link/mqtt-connection.ts`. */
const CONNECT_TIMEOUT_MS = 30_000;

/**
 * One connection over MQTT 3.1.1 for `keepConnected`. Thousands of them in one process take a tenth
 * of what mqtt.js needs.
 */
export class RawConnection implements Connection {
  readonly bytes = { up: 0, down: 0 };
  readonly #socket: Duplex;
  readonly #site: string;
  readonly #on: ConnectionEvents;
  readonly #unacknowledged = new Map<number, { resolve: () => void; reject: (error: Error) => void }>();
  #rest = EMPTY;
  #packetId = 0;
  #reason = "the broker closed the connection";

  /** `to`: a port for plain MQTT, or a stream. */
  constructor(to: number | Duplex, site: { id: string; will: Uint8Array; password: string }, on: ConnectionEvents) {
    this.#site = site.id;
    this.#on = on;
    const socket = typeof to === "number" ? connect({ port: to, host: "127.0.0.1", noDelay: true }) : to;
    this.#socket = socket;
    const will = { topic: topicOf(FLEET, site.id, "presence"), payload: site.will };
    socket.write(connectPacket(site.id, { keepalive: KEEPALIVE_SECONDS, will, password: site.password }));
    const timer = setTimeout(() => this.drop("no answer from the broker"), CONNECT_TIMEOUT_MS);
    socket.on("data", (chunk: Buffer) => this.#read(chunk, () => clearTimeout(timer)));
    socket.on("error", () => {});
    socket.on("close", () => {
      clearTimeout(timer);
      for (const { reject } of this.#unacknowledged.values()) reject(new AppError("unreachable", this.#reason));
      this.#unacknowledged.clear();
      on.onEnd(this.#reason);
    });
  }

  get offersFiles(): boolean {
    return "offersFiles" in this.#socket && this.#socket.offersFiles === true;
  }

  publish(topic: string, frame: Uint8Array): Promise<void> {
    this.#packetId = (this.#packetId % 65_535) + 1;
    const id = this.#packetId;
    this.#socket.write(publishPacket(topic, frame, { id }));
    return new Promise((resolve, reject) => this.#unacknowledged.set(id, { resolve, reject }));
  }

  drop(reason: string): void {
    this.#reason = reason;
    this.#socket.destroy();
  }

  leave(): void {
    this.#socket.end();
  }

  #read(chunk: Buffer, onUp: () => void): void {
    const bytes = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk]);
    let at = 0;
    for (;;) {
      let end = at + 1;
      let length = 0;
      for (let scale = 1; end < bytes.length; scale *= 128) {
        const byte = bytes[end++] ?? 0;
        length += (byte & 127) * scale;
        if (byte < 128) break;
      }
      if (end === at + 1 || end + length > bytes.length) break;
      this.#take(bytes[at] ?? 0, bytes.subarray(end, end + length), onUp);
      at = end + length;
    }
    // A copy, so that the much larger chunk can be freed.
    this.#rest = at === bytes.length ? EMPTY : Buffer.from(bytes.subarray(at));
  }

  #take(first: number, body: Buffer, onUp: () => void): void {
    const type = first & 0xf0;
    if (type === CONNACK) {
      if (body[1] !== 0) return this.drop(`the broker refused the connection: ${body[1]}`);
      this.#socket.write(subscribePacket(`skerry/1/${FLEET}/${this.#site}/down/#`));
    } else if (type === SUBACK) {
      onUp();
      this.#on.onUp();
    } else if (type === PUBACK) {
      const id = body.readUInt16BE(0);
      this.#unacknowledged.get(id)?.resolve();
      this.#unacknowledged.delete(id);
    } else if (type === PUBLISH) {
      const end = 2 + body.readUInt16BE(0);
      const isAcknowledged = (first & QOS_1) !== 0;
      if (isAcknowledged) this.#socket.write(Buffer.from([PUBACK, 2, body[end] ?? 0, body[end + 1] ?? 0]));
      this.#on.onMessage(body.toString("latin1", 2, end), body.subarray(isAcknowledged ? end + 2 : end));
    }
  }
}
