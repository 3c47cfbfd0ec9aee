import type { Duplex } from "node:stream";
import type { AuditEntry } from "../../shared/audit/entry.ts";
import { type Credential } from "../../shared/files/follow-files.ts";
import type { Grant } from "../../shared/grants/grant.ts";
import type { Clock, Log } from "../../shared/ports.ts";
import type { BrokerQuestions } from "../broker/bus.ts";
import type { IdentityProvider } from "../people/identity-provider.ts";
import type { Sessions } from "../people/sessions.ts";
import type { Store } from "../store/store.ts";
import type { ServerCertificate } from "../tls/server-certificate.ts";
import type { ViewSources } from "../views/fleet/fleet-view.ts";
import type { SiteLogin } from "./auth/site-login.ts";

/**
 * One address on the open internet serves the web UI, the API, and MQTT over WebSocket at `/mqtt`.
 */
export interface SecureOptions {
  host: string;
  port: number;
  /** These are the host names of the certificate. */
  names: readonly string[];
  certificate: ServerCertificate;
  siteLogin: SiteLogin;
  /** Calls `begin` when the hub has capacity for this site, or closes the connection. */
  admitHandshake(socket: Duplex, begin: () => void): void;
  /** Is called when a site has connected at `/mqtt`. */
  onSite(stream: Duplex, remote: string): void;
}

/** The API needs these to know who people are and what they did. */
export interface PeopleOptions {
  sessions: Sessions;
  /** This is null if people sign in only with tokens. */
  provider: IdentityProvider | null;
  /** Says what the members of each group may do. */
  groups: readonly (Grant & { group: string })[];
  store: Pick<Store, "listPeople" | "audit">;
}

export interface ApiOptions extends ViewSources {
  /**
   * Returns true if this hub's lease is valid. Without the function, the hub always counts as the
   * leader.
   */
  isLeading?(): boolean;
  /**
   * Waits for the end of the hub's start, and says whether it could evaluate its runs. Without the
   * function, the hub is ready at once.
   */
  knowsRuns?(): Promise<boolean>;
  host: string;
  /** With 0, the system picks a free port. With undefined, the hub listens only at `https`. */
  port: number | undefined;
  /**
   * Lists further host names under which browsers reach this hub, in lower case and without a port.
   */
  names?: readonly string[];
  /** This is the mirror's folder. */
  mirror: string;
  /** The hub waits for this function before it sends a file of the mirror. */
  onMirrorRequest?(path: string): Promise<void>;
  /** Adds an entry to the audit log when somebody changes the images in the mirror. */
  audit?(entry: AuditEntry): Promise<void>;
  /** This is the folder of the built web UI. */
  assets: string;
  /**
   * This is the shared token from the configuration. Without it, only people with their own token
   * may act.
   */
  token?: Credential;
  /**
   * The Git server signs its webhooks with this secret. Without it, the hub accepts no webhooks.
   */
  hookSecret?: Credential;
  /** Returns the answer to a Prometheus scrape. Without this function, there is no `/metrics`. */
  metrics?: () => Promise<string>;
  /** Reads what other processes may have written, such as a backup, before the fleet is shown. */
  refresh?: () => Promise<unknown>;
  /** `skerry-hub doctor` sends this token to read the states of the dependencies. */
  doctorToken?: string;
  /** Without this, the hub answers no questions from an external broker. */
  brokerQuestions?: BrokerQuestions;
  https?: SecureOptions;
  /** Without this, people cannot sign in with a browser. */
  people?: PeopleOptions;
  /** Without this, anyone who reaches the port without TLS can view the fleet. */
  siteLogin?: SiteLogin;
  clock: Clock;
  log: Log;
}
