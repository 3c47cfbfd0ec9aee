import type { Duplex } from "node:stream";
import { type Credential } from "../../shared/files/follow-files.ts";
import type { Clock, Log } from "../../shared/ports.ts";
import type { BrokerQuestions } from "../broker/bus.ts";
import type { AuditEntry } from "../common/audit/entry.ts";
import type { Grant } from "../common/grants/grant.ts";
import type { IdentityProvider } from "../people/identity-provider.ts";
import type { Sessions } from "../people/sessions.ts";
import type { Store } from "../store/store.ts";
import type { ServerCertificate } from "../tls/server-certificate.ts";
import type { ViewSources } from "../views/fleet-view.ts";
import type { SiteLogin } from "./auth/site-login.ts";

/** One address for the open internet: page, API, and MQTT over WebSocket at `/mqtt`. */
export interface SecureOptions {
  host: string;
  port: number;
  /** Host names of the certificate. */
  names: readonly string[];
  certificate: ServerCertificate;
  siteLogin: SiteLogin;
  /** Calls `begin` when the hub has time for this site, or closes the connection. */
  admitHandshake(socket: Duplex, begin: () => void): void;
  /** A site that connected at `/mqtt`. */
  onSite(stream: Duplex, remote: string): void;
}

/** Who people are, and what they did. */
export interface PeopleOptions {
  sessions: Sessions;
  /** Null where people sign in with tokens only. */
  provider: IdentityProvider | null;
  /** What the members of a group may do. */
  groups: readonly (Grant & { group: string })[];
  store: Pick<Store, "listPeople" | "audit">;
}

export interface ApiOptions extends ViewSources {
  /** Whether the lease of this hub is valid. Left out: always. */
  isLeading?(): boolean;
  host: string;
  /** 0 takes a free one. Undefined: only `https` listens. */
  port: number | undefined;
  /** Further host names under which browsers reach this hub, in lower case and without a port. */
  names?: readonly string[];
  /** Folder of the mirror. */
  mirror: string;
  /** A file of the mirror is sent when this resolves. */
  onMirrorRequest?(path: string): Promise<void>;
  /** Adds a row to the audit log, for a change of the images in the mirror. */
  audit?(entry: AuditEntry): Promise<void>;
  /** Folder of the built web page. */
  assets: string;
  /** The shared token of the configuration; without it only people with their own token may act. */
  token?: Credential;
  /** Signs the webhooks of the Git server; without it there are none. */
  hookSecret?: Credential;
  /** The answer to Prometheus; without it there is no `/metrics`. */
  metrics?: () => Promise<string>;
  /** Without it, no broker may ask. */
  brokerQuestions?: BrokerQuestions;
  https?: SecureOptions;
  /** Without it, people cannot sign in with a browser. */
  people?: PeopleOptions;
  /** Set where looking needs a login also on the port without TLS. */
  siteLogin?: SiteLogin;
  clock: Clock;
  log: Log;
}
