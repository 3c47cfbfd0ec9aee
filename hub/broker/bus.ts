import type { RefusalCode } from "../../shared/errors.ts";
import { type Credential } from "../../shared/files/follow-files.ts";

/** The hub's interface to MQTT. The contract tests are in `test/contract/bus`. */
export interface Bus {
  /** The address with the port that is actually in use, such as `mqtt://127.0.0.1:1883`. */
  readonly url: string;
  /**
   * Resolves when the broker has accepted the message. For a retained message, the embedded broker
   * also waits briefly until a connected site has received it. The newest retained message of a
   * topic is sent to the site again whenever it connects.
   */
  publish(topic: string, frame: Uint8Array, options: { retain: boolean }): Promise<void>;
  close(): Promise<void>;
}

/** Something that the broker has refused. The default code is `sender`. */
export interface Violation {
  client: string;
  code?: RefusalCode;
  message: string;
}

export interface BusEvents {
  /**
   * Called for each message from a site. The broker acknowledges the message when the promise
   * resolves. If it rejects, the broker closes the connection, and the site sends the message
   * again.
   */
  onMessage(message: { topic: string; client: string; frame: Uint8Array }): Promise<void>;
  /** Called when a site broke a rule for topics or packet sizes, and its connection is closed. */
  onViolation(violation: Violation): void;
}

/** Says whether sites use the external broker. */
export type ClusterUse =
  /** The root sends the sites to the embedded broker first. */
  | "not-preferred"
  | "used"
  | "empty"
  /** No site is there, and sites that the hub has sent there have come back. */
  | "refusing";

/** What a site reports about its connection. */
export interface SiteConnection {
  /**
   * The issuer of the certificate that a TLS-inspecting proxy presents, or null without such a
   * proxy.
   */
  proxy: string | null;
}

/** Verifies that a connection belongs to the site that it names. */
export interface ConnectionProofs {
  /** Returns the reason why the CONNECT password does not prove the site, or null if it does. */
  passwordProblem(site: string, password: string): string | null;
  /** Creates a new challenge, which only the site can answer. */
  question(site: string, id: string): { topic: string; frame: Uint8Array };
  /** Returns null if the message is not the answer to this challenge. */
  readAnswer(site: string, id: string, message: { topic: string; frame: Uint8Array }): SiteConnection | null;
}

/** The access checks that an external broker requests from the hub for its clients. */
export interface SiteAccess {
  /** Whether the password proves that the client is a site. Each password is valid once. */
  mayConnect(client: { id: string; user: string; password: string }): boolean;
  mayUse(site: string, topic: { action: "publish" | "subscribe"; name: string }): boolean;
}

export interface BrokerQuestions {
  /** The token that proves that a request comes from the broker. */
  token: Credential;
  access: SiteAccess;
}
