import { createHash } from "node:crypto";
import { beforeEach, expect, it } from "vitest";
import type { ProviderUser } from "../../../hub/people/provider-claims.ts";
import type { Session } from "../../../hub/people/session.ts";
import { Sessions, type SessionsOptions } from "../../../hub/people/sessions.ts";
import type { Person } from "../../../hub/store/store.ts";
import type { Origin } from "../../../shared/audit/entry.ts";
import { AppError } from "../../../shared/errors.ts";
import { quiet } from "../../support/quiet-log.ts";

const ORIGIN: Origin = { by: "none", address: "10.0.0.1", claimedAddress: null };
const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const ADA: ProviderUser = {
  subject: "u-1",
  name: "ada@example.com",
  emails: ["ada@example.com"],
  groups: ["ops"],
  refreshToken: "r1",
};

let now: number;
let stored: Map<string, Session>;
let people: Person[];
/** The answer of the identity provider to the next refresh. */
let refreshed: ProviderUser | AppError;
let refreshes: string[];
let revoked: string[];

beforeEach(() => {
  now = 1_000 * HOUR;
  stored = new Map();
  refreshed = ADA;
  refreshes = [];
  revoked = [];
  const hash = createHash("sha256").update("a-token").digest("hex");
  people = [{ name: "bea", hash, roles: ["viewer"], emails: [], createdAt: 0 }];
});

function start(more: Partial<SessionsOptions> = {}): Sessions {
  return new Sessions({
    stored: [...stored.values()],
    writer: {
      commit: async (_effect, { sessions = [], endedSessions = [] }) => {
        for (const session of sessions) stored.set(session.id, session);
        for (const id of endedSessions) stored.delete(id);
      },
    },
    store: {
      listPeople: async () => people,
      findPerson: async (hash) => people.find((one) => one.hash === hash) ?? null,
    },
    provider: {
      refresh: async (token) => {
        refreshes.push(token);
        if (refreshed instanceof AppError) throw refreshed;
        return refreshed;
      },
      revoke: async (token) => {
        if (refreshed instanceof AppError) throw refreshed;
        revoked.push(token);
      },
    },
    groups: [
      { group: "ops", roles: ["operator"] },
      { group: "north", roles: ["approver"], sites: { team: "north" } },
    ],
    clock: { now: () => now },
    log: quiet,
    ...more,
  });
}

const look = { isUse: true };

it("a session with a token survives a restart, and ends with the token", async () => {
  const secret = await start().startWithToken("a-token", ORIGIN);
  if (secret === null) throw new Error("no session");
  expect(JSON.stringify([...stored.values()])).not.toContain(secret);
  const sessions = start();
  expect(await sessions.find(secret, look)).toMatchObject({ name: "bea", grants: [{ roles: ["viewer"] }] });
  people = [];
  expect(await sessions.find(secret, look)).toBeNull();
  expect(stored.size).toBe(0);
  expect(await sessions.startWithToken("another", ORIGIN)).toBeNull();
});

it("a session ends after 8 hours without use, and after a day", async () => {
  const sessions = start();
  const [idle = "", busy = ""] = [
    await sessions.startWithToken("a-token", ORIGIN),
    await sessions.startWithToken("a-token", ORIGIN),
  ].map(String);
  for (let hour = 0; hour < 23; hour += 1) {
    now += HOUR;
    expect(await sessions.find(busy, look)).not.toBeNull();
    if (hour < 7) expect(await sessions.find(idle, { isUse: false })).not.toBeNull();
  }
  expect(await sessions.find(idle, look)).toBeNull();
  now += HOUR;
  expect(await sessions.find(busy, look)).toBeNull();
});

it("a group that is taken away takes its role at the next refresh; the last one ends the session", async () => {
  const sessions = start();
  const secret = await sessions.startWithUser({ ...ADA, groups: ["ops", "north"] }, ORIGIN);
  expect((await sessions.find(secret, look))?.grants).toHaveLength(2);
  refreshed = { ...ADA, refreshToken: "r2" };
  now += 5 * MINUTE;
  const found = await Promise.all([1, 2, 3].map(() => sessions.find(secret, look)));
  expect(found.map((one) => one?.grants)).toEqual([1, 2, 3].map(() => [{ roles: ["operator"] }]));
  expect(refreshes).toEqual(["r1"]);
  expect(JSON.stringify([...stored.values()])).not.toMatch(/"r[12]"/);
  refreshed = { ...ADA, groups: [] };
  now += 5 * MINUTE;
  expect(await sessions.find(secret, look)).toBeNull();
  expect(refreshes).toEqual(["r1", "r2"]);
});

it("a sign-out revokes the token at the provider, and also works while the provider is away", async () => {
  const sessions = start();
  const [first, second] = [await sessions.startWithUser(ADA, ORIGIN), await sessions.startWithUser(ADA, ORIGIN)];
  await sessions.signOut(first, ORIGIN);
  refreshed = new AppError("unreachable", "no route");
  await sessions.signOut(second, ORIGIN);
  expect([revoked, stored.size]).toEqual([["r1"], 0]);
});

it("while the provider is away the groups count for an hour; a refusal ends the session", async () => {
  const sessions = start();
  const [first, second] = [await sessions.startWithUser(ADA, ORIGIN), await sessions.startWithUser(ADA, ORIGIN)];
  refreshed = new AppError("unreachable", "no route");
  for (let minute = 5; minute < 60; minute += 5) {
    now += 5 * MINUTE;
    expect(await sessions.find(first, look)).not.toBeNull();
  }
  now += 5 * MINUTE;
  expect(await sessions.find(first, look)).toBeNull();
  const third = await sessions.startWithUser(ADA, ORIGIN);
  refreshed = new AppError("sender", "the account is locked");
  now += 5 * MINUTE;
  expect(await sessions.find(third, look)).toBeNull();
  expect(await sessions.find(second, look)).toBeNull();
});

it("a session that was not used for hours goes on after somebody else signed in", async () => {
  const sessions = start();
  const secret = await sessions.startWithUser(ADA, ORIGIN);
  now += 7 * HOUR;
  await sessions.startWithToken("a-token", ORIGIN);
  expect(await sessions.find(secret, look)).toMatchObject({ name: "ada@example.com" });
});

it("a person without a group that has a role cannot sign in", async () => {
  const answer = start().startWithUser({ ...ADA, groups: ["tennis"] }, ORIGIN);
  await expect(answer).rejects.toMatchObject({ code: "sender", message: expect.stringContaining("Groups: tennis") });
});

it("a person with a token keeps its name, so that they cannot approve twice", async () => {
  people = [{ name: "ada", hash: "h", roles: ["approver"], emails: ["ada@example.com"], createdAt: 0 }];
  const sessions = start();
  const secret = await sessions.startWithUser(ADA, ORIGIN);
  expect((await sessions.find(secret, look))?.name).toBe("ada");
});

it("a refresh that fails for one person does not delay that of another", async () => {
  const sessions = start();
  const first = await sessions.startWithUser(ADA, ORIGIN);
  const second = await sessions.startWithUser({ ...ADA, subject: "u-2" }, ORIGIN);
  now += 5 * MINUTE;
  refreshed = new AppError("config", "the identity provider refuses the hub");
  await sessions.find(first, look);
  refreshed = { ...ADA, groups: [] };
  expect(await sessions.find(second, look)).toBeNull();
});
