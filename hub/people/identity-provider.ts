import type { CustomFetchOptions } from "openid-client";
import * as client from "openid-client";
import { AppError } from "../../shared/errors.ts";
import { type Credential, currentValue } from "../../shared/files/follow-files.ts";
import { HttpClient, readBody } from "../../shared/http/http-client.ts";
import type { ProxyEnv } from "../../shared/http/proxy.ts";
import type { Clock } from "../../shared/ports.ts";
import { accessClaims, type Claims, claimAt, type ProviderUser, userOf } from "./provider-claims.ts";
import { isAccessDenied, isRefusedAs, providerError } from "./provider-error.ts";
import type { SignInFlow } from "./sign-in-flow.ts";

export interface ProviderOptions {
  issuer: string;
  clientId: string;
  clientSecret?: Credential;
  /** The claim that lists the groups of a person. */
  groupsClaim: string;
  /**
   * The scopes besides `openid`. The default is those in `OPTIONAL_SCOPES` that the provider
   * offers.
   */
  scopes?: readonly string[] | undefined;
  ca?: Credential;
  proxy: ProxyEnv;
  clock: Pick<Clock, "now">;
}

/** These scopes are requested if the provider offers them. */
const OPTIONAL_SCOPES = ["profile", "email", "groups", "offline_access"];
/** Keycloak is recognised by this end of its authorization endpoint's path. */
const KEYCLOAK_PATH = "/protocol/openid-connect/auth";

/**
 * Signs people in at an OpenID provider, with the authorization code flow and PKCE. Errors are
 * worded for the person who signs in.
 */
export class IdentityProvider {
  readonly issuer: string;
  private readonly options: ProviderOptions;
  private discovered: Promise<client.Configuration> | null = null;
  /**
   * Whether the client secret is sent with HTTP Basic authentication. A provider offers several
   * ways to send it, but may allow only one for each client.
   */
  private usesBasic = false;

  constructor(options: ProviderOptions) {
    this.options = options;
    this.issuer = options.issuer;
  }

  /** Returns the address at the provider to which the browser is redirected. */
  async start({ state, nonce, verifier }: SignInFlow, callback: string): Promise<URL> {
    const configuration = await this.configuration();
    const scope = [...new Set(["openid", ...this.scopes(configuration)])].join(" ");
    return client.buildAuthorizationUrl(configuration, {
      redirect_uri: callback,
      scope,
      state,
      nonce,
      code_challenge: await client.calculatePKCECodeChallenge(verifier),
      code_challenge_method: "S256",
    });
  }

  /** `answer` is the address to which the provider redirected the browser back. */
  finish({ state, nonce, verifier }: SignInFlow, answer: URL): Promise<ProviderUser> {
    return this.ask(async (configuration) => {
      const checks = { expectedState: state, expectedNonce: nonce, pkceCodeVerifier: verifier };
      const tokens = await client.authorizationCodeGrant(configuration, answer, checks);
      return this.readUser(configuration, tokens, tokens.claims());
    });
  }

  /**
   * Returns the person as the provider currently knows them. Throws `sender` if the provider has
   * ended their access.
   */
  refresh(refreshToken: string, subject: string): Promise<ProviderUser> {
    return this.ask(async (configuration) => {
      const tokens = await client.refreshTokenGrant(configuration, refreshToken).catch((error: unknown) => {
        // Dex answers `invalid_request` for a token that it has revoked.
        if (isRefusedAs(error, "invalid_request")) error.error = "invalid_grant";
        throw error;
      });
      const user = await this.readUser(configuration, tokens, { ...tokens.claims(), sub: subject });
      return { ...user, refreshToken: user.refreshToken ?? refreshToken };
    });
  }

  /**
   * Revokes an offline token, which would otherwise stay valid for weeks. Other refresh tokens end
   * with the person's session at the provider, which their other sessions at the hub may share.
   */
  revoke(refreshToken: string): Promise<void> {
    return this.ask(async (configuration) => {
      const canRevoke = configuration.serverMetadata().revocation_endpoint !== undefined;
      if (canRevoke && this.scopes(configuration).includes("offline_access"))
        await client.tokenRevocation(configuration, refreshToken, { token_type_hint: "refresh_token" });
    });
  }

  /**
   * Most providers issue a refresh token only for the scope `offline_access`. Keycloak always
   * issues one, and with that scope the token would outlive the person's sign-out at Keycloak.
   */
  private scopes(configuration: client.Configuration): readonly string[] {
    const { scopes_supported: offered = ["profile", "email"], authorization_endpoint: address } =
      configuration.serverMetadata();
    const unwanted = address?.endsWith(KEYCLOAK_PATH) === true ? "offline_access" : null;
    return this.options.scopes ?? OPTIONAL_SCOPES.filter((name) => offered.includes(name) && name !== unwanted);
  }

  /**
   * Also asks the userinfo endpoint, because an ID token may lack the groups, or repeat the groups
   * from the original sign-in.
   */
  private async readUser(
    configuration: client.Configuration,
    { access_token: token, refresh_token: refreshToken }: client.TokenEndpointResponse,
    claims: Claims | undefined,
  ): Promise<ProviderUser> {
    if (claims === undefined) throw new AppError("malformed", "the identity provider sent no ID token");
    const hasUserInfo = configuration.serverMetadata().userinfo_endpoint !== undefined;
    const withoutUserInfo = (error: unknown) => {
      if (claimAt(claims, this.options.groupsClaim) === undefined || !isAccessDenied(error)) throw error;
      return {};
    };
    const more = hasUserInfo ? await client.fetchUserInfo(configuration, token, claims.sub).catch(withoutUserInfo) : {};
    const { groupsClaim } = this.options;
    const known = { ...claims, ...more };
    // By default, Keycloak names a person's roles only in the access token.
    const groups = claimAt(known, groupsClaim) ?? claimAt(accessClaims(token, claims.sub), groupsClaim);
    return { ...userOf({ ...known, [groupsClaim]: groups }, this.options), refreshToken: refreshToken ?? null };
  }

  private async ask<T>(work: (configuration: client.Configuration) => Promise<T>): Promise<T> {
    const configuration = await this.configuration();
    const { usesBasic } = this;
    try {
      return await work(configuration).catch((error: unknown) => {
        if (!isRefusedAs(error, "invalid_client")) throw error;
        this.usesBasic = !usesBasic;
        return work(configuration);
      });
    } catch (error) {
      throw providerError(error, this.options.issuer);
    }
  }

  /**
   * Discovery waits until the first sign-in, so that the hub can start while the provider is down.
   */
  private async configuration(): Promise<client.Configuration> {
    this.discovered ??= this.discover();
    try {
      return await this.discovered;
    } catch (error) {
      this.discovered = null;
      throw providerError(error, this.options.issuer);
    }
  }

  private discover(): Promise<client.Configuration> {
    const { issuer, clientId, clientSecret, clock } = this.options;
    const url = new URL(issuer);
    // The skew makes the library check the lifetime of tokens against the hub's `clock`.
    const metadata = { [client.clockSkew]: Math.round((clock.now() - Date.now()) / 1000) };
    const authentication: client.ClientAuth = (...request) => {
      const withSecret = this.usesBasic ? client.ClientSecretBasic : client.ClientSecretPost;
      return (clientSecret === undefined ? client.None() : withSecret(currentValue(clientSecret)))(...request);
    };
    return client.discovery(url, clientId, metadata, authentication, {
      [client.customFetch]: providerFetch(this.options),
      // The configuration allows plain HTTP only for this machine and private networks.
      ...(url.protocol === "http:" && { execute: [client.allowInsecureRequests] }),
    });
  }
}

const IDLE_TIMEOUT_MS = 15_000;
const ANSWER_MAX_BYTES = 1024 * 1024;

/** Returns a `fetch` that uses the machine's proxy and trusts the certificate authority in `ca`. */
function providerFetch({ ca, proxy }: { ca?: Credential; proxy: ProxyEnv }) {
  return async (url: string, { method, headers, body }: CustomFetchOptions): Promise<Response> => {
    const http = new HttpClient({
      url,
      proxy,
      idleTimeoutMs: IDLE_TIMEOUT_MS,
      ...(ca !== undefined && { ca: currentValue(ca) }),
    });
    try {
      const answer = await http.request({
        method: method === "POST" ? "POST" : "GET",
        url,
        headers,
        ...(body != null && { body: Buffer.from(String(body)) }),
        maxBytes: ANSWER_MAX_BYTES,
        // The body of these responses says what is wrong.
        expects: [401, 403],
      });
      const type = answer.headers["content-type"] ?? "";
      const text = Buffer.from(await readBody(answer));
      return new Response(text, { status: answer.status, headers: { "content-type": type } });
    } finally {
      http.close();
    }
  };
}
