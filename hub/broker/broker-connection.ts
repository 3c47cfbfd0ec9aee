import { connect, type Socket } from "node:net";
import type { Duplex } from "node:stream";
import { type IPublishPacket, MqttClient } from "mqtt";
import { AppError, messageOf } from "../../shared/errors.ts";
import { connectVerified } from "../../shared/http/verified-connection.ts";
import "../../shared/contract/messages/packet-numbers.ts";
import { packetSizeLimit } from "../../shared/contract/messages/packet-size-limit.ts";
import { PACKET_MAX_BYTES } from "../../shared/contract/messages/protocol.ts";
import { isPrivateHost } from "../tls/private-host.ts";

export interface BrokerAccount {
  /** An address of the form `mqtt://host:port` or `mqtts://host:port`. */
  url: string;
  user?: string | undefined;
  password?: string | undefined;
  /**
   * The only certificates that are trusted, as PEM. The default is the authorities that Node
   * trusts.
   */
  ca?: string | undefined;
}

export interface BrokerConnectionOptions extends BrokerAccount {
  /**
   * The broker keeps a session for this client id, and gives it to only one connection at a time.
   */
  clientId: string;
  filters: readonly string[];
  /** The broker publishes a message on this topic when the connection ends. */
  willTopic: string;
}

export interface BrokerConnectionEvents {
  /**
   * Called when the connection is open and subscribed. `hasSession` means that the broker has kept
   * the messages that arrived since the previous connection.
   */
  onUp(hasSession: boolean): void;
  /** The broker may forget the message once this resolves. A rejection ends the connection. */
  onMessage(topic: string, frame: Uint8Array): Promise<void>;
  /** Called once, as the last event, and never before the constructor has returned. */
  onEnd(reason: string): void;
}

const KEEPALIVE_SECONDS = 30;
const CONNECT_TIMEOUT_MS = 30_000;
/** Reading pauses while more than this many bytes are waiting to be stored. */
const WAITING_MAX_BYTES = 16 * PACKET_MAX_BYTES;
const REFUSED = 128;
/**
 * When the handler passes an error, mqtt.js sends no acknowledgement and reads the next message.
 * That lets the hub acknowledge a message itself, after storing it.
 */
const ACKNOWLEDGED_LATER = new Error("acknowledged when it is stored");

/** One connection to a broker, over MQTT 3.1.1. */
export class BrokerConnection {
  private readonly options: BrokerConnectionOptions;
  private readonly on: BrokerConnectionEvents;
  private readonly unacknowledged = new Set<(error: AppError) => void>();
  private readonly timer: NodeJS.Timeout;
  private readonly socket: Socket;
  private stream: Duplex | null = null;
  private client: MqttClient | null = null;
  private isUp = false;
  private endReason: string | null = null;
  private waitingBytes = 0;
  /** Resolves when all messages so far are acknowledged, or the connection has ended. */
  private allAcknowledged: Promise<void> = Promise.resolve();
  private readNext = (): void => {};

  constructor(options: BrokerConnectionOptions, on: BrokerConnectionEvents) {
    this.options = options;
    this.on = on;
    this.timer = setTimeout(() => this.end("the broker does not answer"), CONNECT_TIMEOUT_MS);
    const { protocol, hostname, port } = new URL(options.url);
    const host = hostname.replace(/^\[|\]$/g, "");
    this.socket = connect({ host, port: Number(port || (protocol === "mqtts:" ? 8883 : 1883)), noDelay: true });
    this.socket.on("error", (error) => this.end(error.message));
    this.socket.on("close", () => this.end("the broker closed the connection"));
    this.socket.once("connect", () => {
      if (protocol === "mqtt:") return this.startWithoutTls();
      connectVerified(this.socket, host, { pins: options.ca ?? "", silenceMs: CONNECT_TIMEOUT_MS }).then(
        ({ socket }) => this.start(socket),
        (error: Error) => this.end(error.message),
      );
    });
  }

  get hasEnded(): boolean {
    return this.endReason !== null;
  }

  publish(topic: string, payload: Buffer): Promise<void> {
    const { client } = this;
    if (client === null || !this.isUp) return Promise.reject(this.unreachable());
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    this.unacknowledged.add(reject);
    client.publish(topic, payload, { qos: 1 }, (error) => {
      this.unacknowledged.delete(reject);
      if (error) reject(this.unreachable());
      else resolve();
    });
    return promise;
  }

  /**
   * Closes the connection without sending DISCONNECT, after which a broker could end the session.
   */
  end(reason: string): void {
    if (this.endReason !== null) return;
    this.endReason = reason;
    this.isUp = false;
    clearTimeout(this.timer);
    this.stream?.destroy();
    this.socket.destroy();
    for (const reject of this.unacknowledged) reject(this.unreachable());
    this.unacknowledged.clear();
    queueMicrotask(() => this.on.onEnd(reason));
  }

  /** The address that the name has led to decides, before the hub sends its password. */
  private startWithoutTls(): void {
    const { remoteAddress = "" } = this.socket;
    if (isPrivateHost(remoteAddress)) return this.start(this.socket);
    this.end(`others could read the hub's password on its way to ${remoteAddress}, so \`broker.url\` needs mqtts://`);
  }

  private start(stream: Duplex): void {
    if (this.endReason !== null) return;
    const { clientId, user, password, filters, willTopic } = this.options;
    this.stream = stream;
    const client = new MqttClient(() => stream, {
      clientId,
      ...(user !== undefined && { username: user }),
      ...(password !== undefined && { password }),
      protocolVersion: 4,
      clean: false,
      will: { topic: willTopic, payload: Buffer.alloc(0), qos: 0, retain: false },
      reconnectPeriod: 0,
      resubscribe: false,
      keepalive: KEEPALIVE_SECONDS,
      connectTimeout: CONNECT_TIMEOUT_MS,
    });
    this.client = client;
    const checkSize = packetSizeLimit();
    stream.on("data", (chunk: Buffer) => {
      const violation = this.endReason === null ? checkSize(chunk, PACKET_MAX_BYTES) : undefined;
      if (violation !== undefined) this.end(`the broker ${violation}`);
    });
    client.on("error", (error) => this.end(error.message));
    client.on("connect", ({ sessionPresent }) => {
      client.subscribe([...filters], { qos: 1 }, (error, granted = []) => {
        if (error || granted.some(({ qos }) => qos === REFUSED)) return this.end("the broker refuses the subscription");
        if (this.endReason !== null) return;
        clearTimeout(this.timer);
        this.isUp = true;
        this.on.onUp(sessionPresent);
      });
    });
    client.handleMessage = (packet, next) => this.receive(packet, () => next(ACKNOWLEDGED_LATER));
  }

  private receive({ topic, payload, messageId }: IPublishPacket, readNext: () => void): void {
    if (this.endReason !== null) return;
    const frame = typeof payload === "string" ? Buffer.from(payload) : payload;
    this.waitingBytes += frame.byteLength;
    const stored = this.on.onMessage(topic, frame).then(
      () => {
        this.waitingBytes -= frame.byteLength;
        if (this.waitingBytes <= WAITING_MAX_BYTES) this.readNext();
      },
      (error: unknown) => this.end(messageOf(error)),
    );
    // The messages of different sites are stored in any order, but MQTT-4.6.0-2 requires the
    // acknowledgements in the order of arrival.
    if (messageId !== undefined)
      this.allAcknowledged = Promise.all([this.allAcknowledged, stored]).then(() => this.acknowledge(messageId));
    this.readNext = () => {
      this.readNext = () => {};
      readNext();
    };
    if (this.waitingBytes <= WAITING_MAX_BYTES) this.readNext();
  }

  /** Writes a PUBACK packet (MQTT 3.1.1, 3.4). */
  private acknowledge(messageId: number): void {
    if (this.endReason === null) this.stream?.write(Buffer.of(0x40, 2, messageId >> 8, messageId & 0xff));
  }

  private unreachable(): AppError {
    const { host } = new URL(this.options.url);
    return new AppError("unreachable", this.endReason ?? "not connected to the broker yet", { where: host });
  }
}
