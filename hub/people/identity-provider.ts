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
  /** Without `openid`. Left out: those of `OPTIONAL_SCOPES` that the provider offers. */
  scopes?: readonly string[] | undefined;
  ca?: Credential;
  proxy: ProxyEnv;
  clock: Pick<Clock, "now">;
}

/** Asked for where the provider offers them. */
const OPTIONAL_SCOPES = ["profile", "email", "groups", "offline_access"];
/** The end of the path at which Keycloak lets people sign in. */
const KEYCLOAK_PATH = "/protocol/openid-connect/auth";

/** An OpenID provider: authorization code with PKCE. Errors are for the person who signs in. */
export class IdentityProvider {
  readonly issuer: string;
  private readonly options: ProviderOptions;
  private discovered: Promise<client.Configuration> | null = null;
  /** A provider offers several ways to send the secret, and may allow one for each client. */
  private usesBasic = false;

  constructor(options: ProviderOptions) {
    this.options = options;
    this.issuer = options.issuer;
  }

  /** The address of the provider to which the browser goes. */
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

  /** `answer`: the address to which the provider sent the browser back. */
  finish({ state, nonce, verifier }: SignInFlow, answer: URL): Promise<ProviderUser> {
    return this.ask(async (configuration) => {
      const checks = { expectedState: state, expectedNonce: nonce, pkceCodeVerifier: verifier };
      const tokens = await client.authorizationCodeGrant(configuration, answer, checks);
      return this.readUser(configuration, tokens, tokens.claims());
    });
  }

  /** The person as the provider knows them now. Throws `sender` where it ended their access. */
  refresh(refreshToken: string, subject: string): Promise<ProviderUser> {
    return this.ask(async (configuration) => {
      const tokens = await client.refreshTokenGrant(configuration, refreshToken).catch((error: unknown) => {
        // Dex says this of a token that it has ended.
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
   * Most providers give a refresh token only for `offline_access`. Keycloak always gives one, and
   * with that scope the token would outlive the person's sign-out there.
   */
  private scopes(configuration: client.Configuration): readonly string[] {
    const { scopes_supported: offered = ["profile", "email"], authorization_endpoint: address } =
      configuration.serverMetadata();
    const unwanted = address?.endsWith(KEYCLOAK_PATH) === true ? "offline_access" : null;
    return this.options.scopes ?? OPTIONAL_SCOPES.filter((name) => offered.includes(name) && name !== unwanted);
  }

  /** The provider may leave groups out of the ID token, or send those of the sign-in again. */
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

  /** Read at the first sign-in: the hub also starts without the provider. */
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
    // The lifetime of tokens is checked by the clock of the hub.
    const metadata = { [client.clockSkew]: Math.round((clock.now() - Date.now()) / 1000) };
    const authentication: client.ClientAuth = (...request) => {
      const withSecret = this.usesBasic ? client.ClientSecretBasic : client.ClientSecretPost;
      return (clientSecret === undefined ? client.None() : withSecret(currentValue(clientSecret)))(...request);
    };
    return client.discovery(url, clientId, metadata, authentication, {
      [client.customFetch]: providerFetch(this.options),
      // The configuration allows it for this machine and private networks only.
      ...(url.protocol === "http:" && { execute: [client.allowInsecureRequests] }),
    });
  }
}

const IDLE_TIMEOUT_MS = 15_000;
const ANSWER_MAX_BYTES = 1024 * 1024;

/** `fetch` through the proxy of the machine, with the certificate authority of `ca`. */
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
        // Its body says what is wrong.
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
