import { type RootDocument, webAddressOf } from "../../shared/contract/documents/root.ts";
import { siteAuthorization } from "../../shared/crypto/site-login.ts";
import type { PrivateKey } from "../../shared/crypto/ssh-public-key.ts";
import { AppError, messageOf } from "../../shared/errors.ts";
import { type Connector, connectorOf } from "../../shared/http/connect.ts";
import { httpMirrorSource } from "../../shared/source/http-mirror.ts";
import type { Source } from "../../shared/source/source.ts";

/**
 * A standby logs in to the leader's mirror as a site does, but with the assign key and under this
 * name, which no site can have.
 */
export const STANDBY_LOGIN = "hub.standby";

interface LeaderMirrorOptions {
  fleet: string;
  assignKey: PrivateKey;
  leaderUrl: string | undefined;
  /** Returns this hub's certificate as PEM, or an empty text. */
  ownCertificate(): Promise<string>;
}

/** Finds the leader's mirror. */
export class LeaderMirror {
  private readonly options: LeaderMirrorOptions;
  private source: Source | null = null;
  private isClosed = false;

  constructor(options: LeaderMirrorOptions) {
    this.options = options;
  }

  /** Returns the first mirror that answers. `hubs` is from the root. Throws `unreachable`. */
  async open(hubs: RootDocument["hubs"]): Promise<Source> {
    const { fleet, assignKey } = this.options;
    const login = (nonce: string, host: string) =>
      siteAuthorization({ fleet, site: STANDBY_LOGIN, host, nonce }, assignKey);
    const problems = new Map<string, string>();
    for (const { url, pins } of await this.addresses(hubs)) {
      await this.source?.close();
      this.source = httpMirrorSource({ url: `${url}/mirror`, pins, login, connector: this.connector() });
      try {
        await this.source.heads();
        return this.source;
      } catch (error) {
        if (!problems.has(url)) problems.set(url, `${url} (${messageOf(error)})`);
      }
    }
    const message =
      problems.size === 0
        ? "the standby knows no address of the leader"
        : `the standby cannot read the leader's mirror at ${[...problems.values()].join(" or ")}`;
    throw new AppError("unreachable", message, {
      fix: "set `leaderUrl` to an address that leads to the leader, and give both hubs the same assign key",
    });
  }

  async close(): Promise<void> {
    this.isClosed = true;
    await this.source?.close();
  }

  /** A download resumes when its connection is closed, which would delay a takeover. */
  private connector(): Connector {
    const direct = connectorOf({});
    return {
      ...direct,
      connect: async (...request) => {
        if (this.isClosed) throw new AppError("unreachable", "this hub no longer stands by");
        return direct.connect(...request);
      },
    };
  }

  private async addresses(hubs: RootDocument["hubs"]): Promise<{ url: string; pins: string }[]> {
    const { leaderUrl, ownCertificate } = this.options;
    if (leaderUrl === undefined)
      return hubs.flatMap((hub) => {
        const url = webAddressOf(hub);
        return url === null ? [] : [{ url, pins: hub.ca }];
      });
    // No certificate names an internal address, but the hubs usually have the same certificate.
    const trusted = new Set([await ownCertificate(), ...hubs.map(({ ca }) => ca)]);
    return [...trusted].map((pins) => ({ url: leaderUrl.replace(/\/$/, ""), pins }));
  }
}
