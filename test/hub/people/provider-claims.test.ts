import { expect, test } from "vitest";
import { userOf } from "../../../hub/people/provider-claims.ts";
import { isSamePerson } from "../../../hub/rollout/requests/approvals.ts";

test("an account of Entra ID without an address has a readable name, and stays the same person", () => {
  const sub = "Ab".repeat(21);
  const provider = { issuer: "https://login.microsoftonline.com/tenant/v2.0", groupsClaim: "groups" };
  const { name, emails, aliases = [] } = userOf({ sub, preferred_username: "Ada@example.com" }, provider);
  expect([name, emails]).toEqual(["ada@example.com (by sign-in name)", []]);
  expect(isSamePerson({ who: name, aliases }, { who: `${sub}@login.microsoftonline.com` })).toBe(true);
  // A session from before the upgrade still has the old name.
  expect(isSamePerson({ who: `${sub}@login.microsoftonline.com`, aliases: ["ada@example.com"] }, { who: name })).toBe(
    true,
  );
});

test("an account from Okta's directory has a readable name, but no rights by its address", () => {
  const claims = {
    sub: "00u2k",
    email: "ada@example.com",
    email_verified: false,
    preferred_username: "ada@example.com",
  };
  const { name, emails, aliases = [] } = userOf(claims, { issuer: "https://login.example.com", groupsClaim: "groups" });
  expect([name, emails]).toEqual(["ada@example.com (by sign-in name)", []]);
  expect(isSamePerson({ who: name, aliases }, { who: "00u2k@login.example.com" })).toBe(true);
});
