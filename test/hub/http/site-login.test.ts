import { expect, test } from "vitest";
import { SiteLogin } from "../../../hub/http/auth/site-login.ts";
import { challengeNonce, siteAuthorization } from "../../../shared/crypto/site-login.ts";
import type { PublicKey } from "../../../shared/crypto/ssh-public-key.ts";
import { keys } from "../../support/fleet.ts";

test("a login that was valid before counts only for its host, its hour, and while the site has its key", () => {
  const own = [keys.report.public];
  let current: readonly PublicKey[] | undefined = own;
  let now = 0;
  const login = new SiteLogin({
    fleet: "shops",
    keysOf: () => current,
    mayRead: () => true,
    clock: { monotonic: () => now },
  });
  const nonce = challengeNonce(login.challenge()) ?? "";
  const header = siteAuthorization({ fleet: "shops", site: "s-1", host: "hub", nonce }, keys.report);
  expect(["hub", "hub", "other"].map((host) => login.siteOf(header, host))).toEqual(["s-1", "s-1", null]);
  for (current of [[keys.stranger.public], undefined]) expect(login.siteOf(header, "hub")).toBeNull();
  current = own;
  now = 3_600_000;
  expect(login.siteOf(header, "hub")).toBeNull();
});
