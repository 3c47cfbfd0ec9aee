import { MqttClient, type Packet } from "mqtt";
import { AppError, messageOf } from "../../shared/errors.ts";
import "../../shared/contract/messages/packet-numbers.ts";
import { packetSizeLimit } from "../../shared/contract/messages/packet-size-limit.ts";
import { PACKET_MAX_BYTES, topicOf } from "../../shared/contract/messages/protocol.ts";
import {
  MAX_SETTINGS_TEXT,
  type SiteNetwork,
  type TransportName,
} from "../../shared/contract/messages/site-network.ts";
import type { Clock } from "../../shared/ports.ts";
import { KEEPALIVE_MAX_SECONDS, type Keepalive } from "./keepalive.ts";
import { type Progress, progressOf } from "./next-route.ts";
import { type Pinger, pinger } from "./pinger.ts";
import type { Connection, ConnectionEvents } from "./reconnect.ts";
import { type HubEndpoint, openTransport, type Transport } from "./transport.ts";

export interface MqttConnectionOptions extends HubEndpoint {
  fleet: string;
  site: string;
  clock: Clock;
  /** The broker publishes this frame on `presence` when the connection ends. */
  will: Uint8Array;
  password: string | undefined;
  transport: TransportName;
  keepalive: Keepalive;
}

export interface MqttConnectionEvents extends ConnectionEvents {
  onBadPassword(): void;
  /** This is called if the server does not present the hub's certificate. */
  onUntrusted(problem: string): void;
}

/**
 * This timeout runs from the open connection to the SUBACK. HTTPS requests get twice as long,
 * because they need more round trips.
 */
const CONNECT_TIMEOUT_MS = 30_000;
/**
 * RabbitMQ never acknowledges some messages that arrive while one of its nodes is failing. After
 * this timeout, a new connection sends them again.
 */
const ACKNOWLEDGE_TIMEOUT_MS = 120_000;
/** The slowest links carry 100 bytes a second. */
const SEND_MS_PER_BYTE = 10;
/** `leave` allows this much time to send the last messages. */
const LEAVE_TIMEOUT_MS = 1_000;
const TOO_LARGE = `the broker sent a packet of more than ${PACKET_MAX_BYTES} bytes`;
/** This is the CONNACK return code for "bad user name or password". */
const BAD_PASSWORD = 4;
/** This is the CONNACK return code for "identifier rejected". */
const ID_REJECTED = 2;
const CLONED = "the hub refuses this site for now, because two machines connect with its keys; switch the copy off";

/** One connection over MQTT 3.1.1. */
export class MqttConnection implements Connection {
  /** Says how far this attempt has come. */
  progress: Progress = "nothing";
  private readonly options: MqttConnectionOptions;
  private readonly on: MqttConnectionEvents;
  private readonly where: string;
  private readonly opening = new AbortController();
  private readonly unacknowledged = new Set<(error: AppError) => void>();
  private stopConnectTimer = (): void => {};
  private stopLeaveTimer = (): void => {};
  private transport: Transport | null = null;
  private client: MqttClient | null = null;
  private pinger: Pinger | null = null;
  private endReason: string | null = null;

  constructor(options: MqttConnectionOptions, on: MqttConnectionEvents) {
    this.options = options;
    this.on = on;
    this.where = new URL(options.url).host;
    const timeoutMs = options.transport === "https" ? 2 * CONNECT_TIMEOUT_MS : CONNECT_TIMEOUT_MS;
    const onConnected = (): void => {
      this.progress = "connected";
      this.stopConnectTimer = options.clock.after(timeoutMs, () =>
        this.drop(`no answer from the broker within ${timeoutMs / 1000} s`),
      );
    };
    const onStatus = (status: number): void => void (this.progress = progressOf(status));
    openTransport({ ...options, onConnected, onStatus }, this.opening.signal).then(
      (transport) => this.start(transport),
      (error: unknown) => {
        if (error instanceof AppError && error.code === "signature") on.onUntrusted(error.message);
        this.end(messageOf(error));
      },
    );
  }

  get bytes(): { up: number; down: number } {
    const { bytesWritten = 0, bytesRead = 0 } = this.transport?.socket ?? {};
    return { up: bytesWritten, down: bytesRead };
  }

  get proxyIssuer(): string | undefined {
    return this.transport?.proxyIssuer;
  }

  get network(): SiteNetwork {
    const { transport, keepalive } = this.options;
    const { proxy, failedProxy, proxyProblem } = this.transport ?? {};
    return {
      transport,
      ...(proxy && { proxy }),
      ...(failedProxy && { failedProxy }),
      ...(proxyProblem && { proxyProblem: proxyProblem.slice(0, MAX_SETTINGS_TEXT).toWellFormed() }),
      keepalive: keepalive.describe(),
    };
  }

  get offersFiles(): boolean {
    return this.transport?.offersFiles === true;
  }

  publish(topic: string, frame: Uint8Array, retain: boolean): Promise<void> {
    const { client } = this;
    if (client === null || this.endReason !== null) return Promise.reject(this.unreachable());
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    this.unacknowledged.add(reject);
    const timeoutMs = ACKNOWLEDGE_TIMEOUT_MS + frame.byteLength * SEND_MS_PER_BYTE;
    const stopTimer = this.options.clock.after(timeoutMs, () =>
      this.drop(`no acknowledgement from the broker within ${Math.round(timeoutMs / 1000)} s`),
    );
    const payload = Buffer.from(frame.buffer, frame.byteOffset, frame.byteLength);
    client.publish(topic, payload, { qos: 1, retain }, (error) => {
      if (error) {
        // This closes the connection, and `end` then rejects the message with the reason.
        this.transport?.stream.destroy();
        return;
      }
      this.unacknowledged.delete(reject);
      resolve();
    });
    return promise.finally(stopTimer);
  }

  drop(reason: string): void {
    this.endReason ??= reason;
    this.opening.abort();
    this.transport?.stream.destroy();
  }

  leave(reason = "the agent closed the connection"): void {
    const { transport } = this;
    if (transport === null || this.endReason !== null) return this.drop(reason);
    this.endReason = reason;
    this.stopLeaveTimer = this.options.clock.after(LEAVE_TIMEOUT_MS, () => transport.stream.destroy());
    transport.stream.end(() => transport.stream.destroy());
  }

  private start(transport: Transport): void {
    const { fleet, site, will, password, keepalive } = this.options;
    const needsPings = this.options.transport !== "https";
    const { stream } = transport;
    this.transport = transport;
    const client = new MqttClient(() => stream, {
      clientId: site,
      ...(password !== undefined && { username: site, password }),
      protocolVersion: 4,
      // A persistent session would only queue old messages.
      clean: true,
      reconnectPeriod: 0,
      queueQoSZero: false,
      // The cache of mqtt-packet takes 26 MB of memory.
      writeCache: false,
      keepalive: needsPings ? keepalive.longestSeconds : KEEPALIVE_MAX_SECONDS,
      // The timer of mqtt.js is turned off, because its interval is fixed.
      ...(needsPings && { timerVariant: { set: () => 0, clear() {} } }),
      connectTimeout: 2 * CONNECT_TIMEOUT_MS,
      will: { topic: topicOf(fleet, site, "presence"), payload: Buffer.from(will), qos: 1, retain: true },
    });
    this.client = client;
    if (needsPings) this.pinger = pinger(keepalive, { ping: () => client.sendPing(), drop: (why) => this.drop(why) });
    // mqtt.js buffers a packet of any length until it is complete, so the size is limited here.
    const checkSize = packetSizeLimit();
    stream.on("data", (chunk: Buffer) => {
      if (this.endReason === null && checkSize(chunk, PACKET_MAX_BYTES) !== undefined) this.drop(TOO_LARGE);
    });
    stream.on("error", (error) => this.drop(error.message));
    stream.on("close", () => this.end("the broker closed the connection"));
    client.on("error", (error) => {
      const code = "code" in error ? error.code : undefined;
      if (code === BAD_PASSWORD) this.on.onBadPassword();
      this.drop(code === ID_REJECTED ? CLONED : error.message);
    });
    client.on("connect", () =>
      client.subscribe([`skerry/1/${fleet}/${site}/down/#`, `skerry/1/${fleet}/all/#`], { qos: 1 }),
    );
    client.on("packetreceive", (packet: Packet) => this.onPacket(packet));
    client.on("message", (topic, frame) => {
      if (this.endReason === null) this.on.onMessage(topic, frame);
    });
  }

  private onPacket(packet: Packet): void {
    if ((packet.length ?? 0) > PACKET_MAX_BYTES) this.drop(TOO_LARGE);
    if (this.endReason !== null) return;
    if (packet.cmd === "connack") this.progress = "broker";
    if (packet.cmd === "suback") this.onSubscribed(packet);
    // The site does not acknowledge a message with QoS 0, so the broker still waits for a ping.
    if (packet.cmd !== "publish" || packet.qos > 0) this.pinger?.onPacket(packet.cmd);
  }

  private onSubscribed(packet: Extract<Packet, { cmd: "suback" }>): void {
    this.stopConnectTimer();
    if (packet.granted.some((granted) => granted === 128)) this.drop("the broker refused the subscription");
    else this.on.onUp();
  }

  private end(reason: string): void {
    this.stopConnectTimer();
    this.stopLeaveTimer();
    this.pinger?.stop();
    this.endReason ??= reason;
    for (const reject of this.unacknowledged) reject(this.unreachable());
    this.unacknowledged.clear();
    this.on.onEnd(`${this.endReason} (${this.where})`, this.endReason === CLONED);
  }

  private unreachable(): AppError {
    return new AppError("unreachable", this.endReason ?? "there is no connection yet", { where: this.where });
  }
}
