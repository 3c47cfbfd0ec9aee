import { afterEach, beforeEach, expect, it } from "vitest";
import { IdentityProvider, type ProviderOptions } from "../../../hub/people/identity-provider.ts";
import { type ProviderUser, userOf } from "../../../hub/people/provider-claims.ts";
import { flowOf, newFlowSecret } from "../../../hub/people/sign-in-flow.ts";
import { systemClock } from "../../../shared/process/system-clock.ts";
import { Browser } from "./browser.ts";
import { TestProvider } from "./provider.ts";

const CALLBACK = "http://127.0.0.1:1/login/callback";
let provider: TestProvider;

beforeEach(async () => {
  provider = await TestProvider.start(CALLBACK);
  provider.accounts.set("u-1", { email: "Ada@Example.com", email_verified: true, groups: ["shops", "north"] });
});
afterEach(() => provider.stop());

function client(more: Partial<ProviderOptions> = {}): IdentityProvider {
  const access = {
    issuer: provider.issuer,
    clientId: "skerry",
    clientSecret: "a-client-secret",
    groupsClaim: "groups",
  };
  return new IdentityProvider({ ...access, proxy: {}, clock: systemClock, ...more });
}

/** The address at which the hub gets the answer. */
async function answerOf(from: IdentityProvider, secret: string, login = "u-1"): Promise<URL> {
  const start = await from.start(flowOf(secret), CALLBACK);
  const { url } = await new Browser().signInAtProvider(start, login, ({ href }) => href.startsWith(CALLBACK));
  return url;
}

it("a person signs in with their groups, and a refresh brings the groups of now", async () => {
  const hub = client();
  const secret = newFlowSecret();
  const user = await hub.finish(flowOf(secret), await answerOf(hub, secret));
  const ada = { subject: "u-1", name: "ada@example.com", emails: ["ada@example.com"], groups: ["shops", "north"] };
  expect(user).toMatchObject(ada);
  provider.accounts.set("u-1", { email: "ada@example.com", groups: ["shops"] });
  const refreshed = await hub.refresh(user.refreshToken ?? "", user.subject);
  expect(refreshed).toMatchObject({ ...ada, groups: ["shops"] });
  provider.accounts.delete("u-1");
  await expect(hub.refresh(refreshed.refreshToken ?? "", "u-1")).rejects.toMatchObject({ code: "sender" });
});

it("a code works once, and only in the browser that began the sign-in", async () => {
  const hub = client();
  const answer = await answerOf(hub, "s");
  await expect(hub.finish(flowOf("of another browser"), answer)).rejects.toMatchObject({
    code: "sender",
    message: "this answer of the identity provider belongs to another sign-in",
  });
  await hub.finish(flowOf("s"), answer);
  await expect(hub.finish(flowOf("s"), answer)).rejects.toMatchObject({
    code: "sender",
    message: expect.stringContaining("it was used before, or is too old"),
    fix: "sign in again",
  });
});

it("a clock of the hub that is hours ahead is named", async () => {
  const hub = client({ clock: { now: () => Date.now() + 3 * 3_600_000 } });
  const answer = await answerOf(hub, "s");
  await expect(hub.finish(flowOf("s"), answer)).rejects.toMatchObject({
    code: "future",
    message: expect.stringContaining("the clocks of the hub and the identity provider differ"),
  });
});

it("names a wrong secret, and a refusal", async () => {
  const wrong = client({ clientSecret: "wrong" });
  const answer = await answerOf(wrong, "s");
  await expect(wrong.finish(flowOf("s"), answer)).rejects.toMatchObject({
    code: "config",
    message: expect.stringContaining("the identity provider refuses the hub: invalid_client"),
  });
  const refused = new URL(`${CALLBACK}?error=access_denied&error_description=no&state=${flowOf("s").state}`);
  refused.searchParams.set("iss", provider.issuer);
  await expect(client().finish(flowOf("s"), refused)).rejects.toMatchObject({
    code: "sender",
    message: "the identity provider refuses: no",
  });
});

it("a provider that comes back is used without a restart of the hub", async () => {
  const hub = client();
  const port = Number(new URL(provider.issuer).port);
  await provider.stop();
  await expect(hub.start(flowOf("s"), CALLBACK)).rejects.toMatchObject({
    code: "unreachable",
    message: expect.stringContaining("the identity provider cannot be reached"),
  });
  provider = await TestProvider.start(CALLBACK, port);
  expect((await hub.start(flowOf("s"), CALLBACK)).origin).toBe(provider.issuer);
});

async function signIn(hub: IdentityProvider = client()): Promise<ProviderUser> {
  return hub.finish(flowOf("s"), await answerOf(hub, "s"));
}

it("sends its secret in a header to a provider that takes it only there", async () => {
  provider.refuse = ({ url, headers }) => (url === "/token" && !headers.authorization ? [401, "invalid_client"] : null);
  expect((await signIn()).name).toBe("ada@example.com");
});

it("asks for the scopes of the configuration", async () => {
  const address = await client({ scopes: ["email", "roles"] }).start(flowOf("s"), CALLBACK);
  expect(address.searchParams.get("scope")).toBe("openid email roles");
});

it("names the key `scopes` where the provider refuses one", async () => {
  const refused = new URL(`${CALLBACK}?error=invalid_scope&state=${flowOf("s").state}`);
  refused.searchParams.set("iss", provider.issuer);
  await expect(client().finish(flowOf("s"), refused)).rejects.toMatchObject({
    code: "config",
    fix: expect.stringContaining("`login.provider.scopes`"),
  });
});

it("asks for an offline token, and revokes it", async () => {
  const hub = client();
  expect((await hub.start(flowOf("s"), CALLBACK)).searchParams.get("scope")).toContain("offline_access");
  const { refreshToken, subject } = await signIn(hub);
  await hub.revoke(refreshToken ?? "");
  await expect(hub.refresh(refreshToken ?? "", subject)).rejects.toMatchObject({ code: "sender" });
});

it("asks Keycloak for no offline token, which would outlive a sign-out there", async () => {
  await provider.stop();
  provider = await TestProvider.start(CALLBACK, 0, { routes: { authorization: "/protocol/openid-connect/auth" } });
  expect((await client().start(flowOf("s"), CALLBACK)).searchParams.get("scope")).toBe("openid profile email");
});

it("finds roles that are only in the access token, as with Keycloak's defaults", async () => {
  await provider.stop();
  provider = await TestProvider.start(CALLBACK, 0, {
    features: {
      userinfo: { enabled: false },
      resourceIndicators: {
        defaultResource: () => "urn:hub",
        getResourceServerInfo: () => ({ scope: "", accessTokenFormat: "jwt" }),
      },
    },
    extraTokenClaims: () => ({ realm_access: { roles: ["platform"] }, groups: ["other"] }),
  });
  provider.accounts.set("u-1", { groups: ["shops"] });
  expect((await signIn(client({ groupsClaim: "realm_access.roles" }))).groups).toEqual(["platform"]);
  expect((await signIn()).groups).toEqual(["shops"]);
  expect((await signIn(client({ groupsClaim: "none" }))).groups).toEqual([]);
});

it("a refresh that is refused as Dex does it ends the access", async () => {
  provider.refuse = ({ url }) => (url === "/token" ? [400, "invalid_request"] : null);
  await expect(client().refresh("ended", "u-1")).rejects.toMatchObject({ code: "sender" });
});

it("needs no access to the user info if the ID token has the groups", async () => {
  const refuse: TestProvider["refuse"] = ({ url }) => (url === "/me" ? [401, "invalid_token"] : null);
  provider.refuse = refuse;
  await expect(signIn()).rejects.toMatchObject({ code: "malformed" });
  await provider.stop();
  provider = await TestProvider.start(CALLBACK, 0, { conformIdTokenClaims: false });
  provider.accounts.set("u-1", { groups: ["shops"] });
  provider.refuse = refuse;
  expect((await signIn()).groups).toEqual(["shops"]);
});

it("finds groups in a nested claim and under an address, and names why there are none", () => {
  const claims = { sub: "u-1", realm: { roles: ["a"] }, "https://a.test/groups": ["b"], _claim_names: { groups: "x" } };
  const groupsIn = (groupsClaim: string) => userOf(claims, { issuer: provider.issuer, groupsClaim }).groups;
  expect(["realm.roles", "https://a.test/groups", "realm.none"].map(groupsIn)).toEqual([["a"], ["b"], []]);
  expect(() => groupsIn("groups")).toThrow("they are too many");
});
