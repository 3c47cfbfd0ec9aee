import { describe, expect, it } from "vitest";
import { applyMessage, newSite, type SiteMessage } from "../../../hub/fleet/apply-message.ts";
import type { Site } from "../../../hub/fleet/site.ts";
import type { Report } from "../../../shared/contract/messages/report.ts";
import { fc } from "../../support/property.ts";
import { reportOf } from "../rollout/samples.ts";

const FIRST = "00000000000000aa";
const SECOND = "00000000000000bb";
const AT = "2026-11-02T08:00:00Z";

function hello(boot = FIRST): SiteMessage {
  return { kind: "hello", body: { boot, agent: "0.12.0", report: 0, event: 0, root: 1, record: 1 } };
}

function body(number: number, boot = FIRST): Report {
  return { number, boot, root: 1, record: 1, at: AT, synced: true, items: [] };
}

function report(number: number, boot = FIRST): SiteMessage {
  return { kind: "report", body: body(number, boot) };
}

function events(numbers: readonly number[], boot = FIRST): SiteMessage {
  return { kind: "event", body: { boot, events: numbers.map((number) => ({ number, at: AT, kind: "started" })) } };
}

function presence(online: boolean, boot = FIRST): SiteMessage {
  return { kind: "presence", body: { online, boot } };
}

function answer(boot = FIRST): SiteMessage {
  return { kind: "answer", body: { id: "q1", boot } };
}

/** Applies messages at intervals of a second, starting at 1000 ms. */
function after(messages: readonly SiteMessage[], from: Site = newSite("s1")): Site {
  return messages.reduce((site, message, index) => applyMessage(site, message, (index + 1) * 1_000), from);
}

it("a new site is empty", () => {
  expect(newSite("s1")).toEqual({
    id: "s1",
    boot: null,
    agent: null,
    heardAt: 0,
    presence: "unknown",
    report: null,
    event: 0,
  });
});

it("a site changes with its messages", () => {
  expect(after([hello(), report(1), events([1, 2]), answer(), report(2)])).toEqual({
    id: "s1",
    boot: FIRST,
    agent: "0.12.0",
    heardAt: 5_000,
    presence: "online",
    report: { body: body(2), at: 5_000 },
    trouble: { since: 2_000, ended: {} },
    event: 2,
  });
});

describe("a report", () => {
  it.each([
    ["twice", [report(4), report(4)]],
    ["late, after a newer one", [report(4), report(3)]],
    ["late, from before a restart", [report(4, SECOND), report(3, FIRST)]],
  ])("that comes %s changes only the time of the last message", (_, messages) => {
    const [first] = messages;
    const before = after(first === undefined ? [] : [first]);
    expect(after(messages)).toEqual({ ...before, heardAt: 2_000 });
  });

  it("may skip numbers", () => {
    expect(after([report(1), report(9)]).report).toEqual({ body: body(9), at: 2_000 });
  });

  it("with a new boot nonce comes from a restarted site, and its numbers continue", () => {
    const site = after([hello(), report(4), report(5, SECOND)]);
    expect(site).toMatchObject({ boot: SECOND, report: { body: { number: 5, boot: SECOND }, at: 3_000 } });
  });
});

describe("events", () => {
  it.each([
    ["in one batch with gaps", [events([3, 7])], 7],
    ["in any order", [events([7, 3])], 7],
    ["twice", [events([1, 2]), events([1, 2])], 2],
    ["late", [events([5]), events([1, 2])], 5],
    ["half known", [events([1, 2]), events([2, 3])], 3],
  ])("that come %s raise the number to the highest", (_, messages, highest) => {
    expect(after(messages).event).toBe(highest);
  });

  it("that are repeated from before a restart do not bring the old boot nonce back", () => {
    expect(after([events([1, 2]), hello(SECOND), events([1, 2], FIRST)])).toMatchObject({ boot: SECOND, event: 2 });
  });
});

describe("explanations of refusals", () => {
  const digest = (of: number) => String(of).repeat(32);
  const refusal = (of: number) => ({ bundle: "pos", digest: digest(of), words: `words ${of}` });
  const refusedEvent = (number: number, of: number): SiteMessage => ({
    kind: "event",
    body: { boot: FIRST, events: [{ number, at: AT, kind: "refused", code: "scope", ...refusal(of) }] },
  });
  const naming = (number: number, ...of: number[]): SiteMessage => {
    const refused = of.map((each) => ({ bundle: "pos", digest: digest(each), code: "scope" as const }));
    return { kind: "report", body: { ...body(number), refused } };
  };

  it("are kept while the newest report names their version", () => {
    expect(after([refusedEvent(1, 1), refusedEvent(2, 2), naming(1, 1, 2)]).refusals).toEqual([refusal(1), refusal(2)]);
    expect(after([naming(1, 1, 2), refusedEvent(1, 1), refusedEvent(2, 2), naming(2, 2)]).refusals).toEqual([
      refusal(2),
    ]);
    expect(after([refusedEvent(1, 1), naming(1, 1), naming(2, 2)])).not.toHaveProperty("refusals");
  });

  it("are kept after a refused first version is withdrawn, until the site runs the bundle", () => {
    const withdrawn = [refusedEvent(1, 1), naming(1, 1), naming(2)];
    expect(after(withdrawn).refusals).toEqual([refusal(1)]);
    const item = { bundle: "pos", digest: digest(1), values: "", record: 1, since: AT, healthyFor: 9 };
    const running: SiteMessage = {
      kind: "report",
      body: {
        ...body(3),
        items: [
          {
            ...item,
            state: "committed",
            marks: [
              [1, 1],
              [1, 1],
            ],
          },
        ],
      },
    };
    expect(after([...withdrawn, running])).not.toHaveProperty("refusals");
  });

  it("are kept while the site says only that the assignment of their version has ended", () => {
    const blocked = [{ bundle: "pos", digest: digest(1), reason: "ended" as const }];
    const ended: SiteMessage = { kind: "report", body: { ...body(2), blocked } };
    expect(after([refusedEvent(1, 1), refusedEvent(2, 2), naming(1, 1, 2), ended]).refusals).toEqual([refusal(1)]);
  });

  it("are the newest ones, for as many versions as a report can name", () => {
    const event = { ...refusal(1), number: 2, at: AT, kind: "refused", words: "new" } as const;
    const again: SiteMessage = { kind: "event", body: { boot: FIRST, events: [event] } };
    expect(after([refusedEvent(1, 1), again]).refusals).toEqual([{ ...refusal(1), words: "new" }]);
    const many = Array.from({ length: 20 }, (_, index): SiteMessage => refusedEvent(index + 1, index + 10));
    expect(after(many).refusals).toHaveLength(16);
    expect(after(many).refusals?.at(-1)).toEqual(refusal(29));
  });

  it("also come from versions that failed or are not ready", () => {
    const why = (kind: "reverting" | "prepared", of: number): SiteMessage => {
      const event = { number: of, at: AT, kind, code: "kube", ...refusal(of) } as const;
      return { kind: "event", body: { boot: FIRST, events: [event] } };
    };
    const failed = reportOf({ failed: { digest: digest(1), code: "kube" } }, [1, 1]);
    const prepared = [{ bundle: "pos", digest: digest(2), values: "", record: 1, code: "kube" as const }];
    const named: SiteMessage = { kind: "report", body: { ...failed, boot: FIRST, number: 1, prepared } };
    expect(after([why("reverting", 1), why("prepared", 2), named]).refusals).toEqual([refusal(1), refusal(2)]);
  });

  it("are not taken from repeated events", () => {
    expect(after([events([5]), refusedEvent(4, 1)])).not.toHaveProperty("refusals");
  });
});

describe("a hello", () => {
  it("with another boot nonce is a restart, and nothing is lost", () => {
    const before = after([hello(), report(4), events([6])]);
    expect(applyMessage(before, hello(SECOND), 9_000)).toEqual({
      ...before,
      awaitsFirstReport: true,
      boot: SECOND,
      heardAt: 9_000,
    });
  });
});

describe("presence", () => {
  it.each([true, false])("online: %s does not count as a message of the site", (online) => {
    const before = after([hello(), report(4)]);
    const expected = { ...before, ...(online ? { presence: "online" } : { presence: "offline", offlineAt: 60_000 }) };
    expect(applyMessage(before, presence(online), 60_000)).toEqual(expected);
  });

  it("of an earlier start is ignored, because a will can come late", () => {
    const before = after([hello(), report(4), presence(true, SECOND), hello(SECOND)]);
    expect(applyMessage(before, presence(false, FIRST), 60_000)).toEqual(before);
  });

  it("is set to online by a new report", () => {
    expect(after([hello(), presence(false), report(1, SECOND)]).presence).toBe("online");
    expect(after([hello(), report(1), presence(false), report(1)]).presence).toBe("offline");
  });
});

describe("any messages in any order", () => {
  const boot = fc.constantFrom(FIRST, SECOND);
  const number = fc.integer({ min: 1, max: 9 });
  const anyMessage: fc.Arbitrary<SiteMessage> = fc.oneof(
    boot.map(hello),
    fc.tuple(number, boot).map(([n, of]) => report(n, of)),
    fc.tuple(fc.array(number, { minLength: 1 }), boot).map(([ns, of]) => events(ns, of)),
    fc.tuple(fc.boolean(), boot).map(([online, of]) => presence(online, of)),
    boot.map(answer),
  );

  it("numbers never fall, and the newest report is kept", async () => {
    await fc.assert(
      fc.property(fc.array(anyMessage), (messages) => {
        const site = after(messages);
        const numbers = messages.flatMap((each) => (each.kind === "report" ? [each.body.number] : []));
        const seen = messages.flatMap((each) => (each.kind === "event" ? each.body.events : [])).map((e) => e.number);
        expect(site.report?.body.number ?? 0).toBe(Math.max(0, ...numbers));
        expect(site.event).toBe(Math.max(0, ...seen));
      }),
    );
  });

  it("a repeated message has the same result as one message at the later time", async () => {
    await fc.assert(
      fc.property(fc.array(anyMessage), anyMessage, (messages, last) => {
        const once = applyMessage(after(messages), last, 500_000);
        const heardAt = last.kind === "presence" ? once.heardAt : 600_000;
        expect(applyMessage(once, last, 600_000)).toEqual({ ...once, heardAt });
      }),
    );
  });

  it("the input is not changed", async () => {
    await fc.assert(
      fc.property(fc.array(anyMessage), anyMessage, (messages, last) => {
        const before = after(messages);
        const copy = structuredClone(before);
        applyMessage(before, last, 500_000);
        expect(before).toEqual(copy);
      }),
    );
  });
});
