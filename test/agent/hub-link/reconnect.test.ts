import { describe, expect, it } from "vitest";
import { type ConnectionEvents, keepConnected } from "../../../agent/hub-link/reconnect.ts";
import { recordLinkEvents, text } from "../../contract/bus/link-events.ts";

const BACKOFF = { firstSpreadMs: 60_000, baseMs: 1_000, maxMs: 900_000 };

/** The random number is always 1/2, so that each delay is half of its ceiling. */
function lab(backoff = { ...BACKOFF }) {
  let now = 0;
  let timer: { at: number; run: () => void } | undefined;
  const waits: number[] = [];
  const attempts: (ConnectionEvents & { dropped?: string })[] = [];
  const heard = recordLinkEvents();
  const clock = {
    now: () => now,
    monotonic: () => now,
    after(ms: number, run: () => void) {
      waits.push(ms);
      timer = { at: now + ms, run };
      return () => {
        timer = undefined;
      };
    },
  };
  const link = keepConnected(
    { fleet: "harbour", site: "pos-1", clock, random: () => 0.5, backoff },
    (events) => {
      const attempt: (typeof attempts)[number] = { ...events };
      attempts.push(attempt);
      return {
        publish: async () => undefined,
        bytes: { up: 10, down: 1 },
        drop: (because) => {
          attempt.dropped = because;
        },
        leave: () => queueMicrotask(() => events.onEnd("left")),
      };
    },
    heard,
  );
  return {
    link,
    heard,
    waits,
    attempts,
    pass: (ms: number) => {
      now += ms;
    },
    dial(): ConnectionEvents & { dropped?: string } {
      const due = timer;
      if (due === undefined) throw new Error("nothing waits");
      timer = undefined;
      now = due.at;
      due.run();
      const attempt = attempts.at(-1);
      if (attempt === undefined) throw new Error("nothing was opened");
      return attempt;
    },
  };
}

describe("keepConnected", () => {
  it("spreads its first attempt and backs off while attempts fail", () => {
    const { waits, dial, heard, attempts } = lab();
    for (let attempt = 0; attempt < 13; attempt += 1) dial().onEnd("nobody listens there");
    expect(waits.map((ms) => ms / 1000)).toEqual([30, 0.5, 1, 2, 4, 8, 16, 32, 64, 128, 256, 450, 450, 450]);
    expect(heard.ends()).toHaveLength(attempts.length);
    expect(heard.connects()).toBe(0);
  });

  it("spreads again after a working connection, because the whole fleet may have lost its hub", () => {
    const { waits, dial, pass } = lab();
    for (let round = 0; round < 3; round += 1) {
      const connection = dial();
      connection.onUp();
      pass(3_600_000);
      connection.onEnd("the other side closed the connection");
    }
    expect(waits).toEqual([30_000, 30_000, 30_000, 30_000]);
  });

  it("backs off from a hub that accepts connections and drops them at once", () => {
    const { waits, dial } = lab({ ...BACKOFF, firstSpreadMs: 0 });
    for (let round = 0; round < 6; round += 1) {
      const connection = dial();
      connection.onUp();
      connection.onEnd("the other side closed the connection");
    }
    expect(waits).toEqual([0, 500, 1000, 2000, 4000, 8000, 16_000]);
  });

  it("waits ten of its longest delays where the hub says that it must", () => {
    const { waits, dial } = lab({ ...BACKOFF, maxMs: 60_000 });
    dial().onEnd("two machines", true);
    dial().onEnd("nobody listens there");
    expect(waits).toEqual([30_000, 600_500, 1_000]);
  });

  it("reads the reconnect window before each delay", () => {
    const backoff = { ...BACKOFF };
    const { waits, dial, pass } = lab(backoff);
    const connection = dial();
    connection.onUp();
    pass(3_600_000);
    backoff.firstSpreadMs = 600_000;
    connection.onEnd("the other side closed the connection");
    expect(waits).toEqual([30_000, 300_000]);
  });

  it("passes on known topics only", () => {
    const { dial, heard } = lab();
    const { onUp, onMessage } = dial();
    onUp();
    for (const topic of [
      "skerry/1/harbour/pos-1/down/assign",
      "skerry/1/harbour/pos-1/down/of-a-newer-hub",
      "skerry/1/other/pos-1/down/assign",
      "$SYS/x",
    ]) {
      onMessage(topic, text("a1"));
    }
    expect(heard.messages()).toEqual(["down/assign a1"]);
  });

  it("drops the connection when a message cannot be processed", () => {
    const { dial, heard } = lab();
    heard.onMessage = () => {
      throw new Error("no such thing");
    };
    const connection = dial();
    connection.onUp();
    connection.onMessage("skerry/1/harbour/pos-1/down/ask", text("?"));
    expect(connection.dropped).toBe("cannot process the message on skerry/1/harbour/pos-1/down/ask: no such thing");
  });

  it("dials at once when it is renewed, but not during an attempt or after it was closed", async () => {
    const { link, dial, attempts } = lab();
    dial().onEnd("nobody listens there");
    link.renew?.(0);
    link.renew?.(0);
    expect(attempts).toHaveLength(2);
    expect(dial).toThrow("nothing waits");
    await link.close();
    link.renew?.(0);
    expect(attempts).toHaveLength(2);
  });

  it("counts the bytes of all connections", () => {
    const { link, dial } = lab();
    dial().onEnd("cut");
    expect(link.bytes).toEqual({ up: 10, down: 1 });
    dial();
    expect(link.bytes).toEqual({ up: 20, down: 2 });
  });

  it("waits for the end of its connection on close, and does not reconnect", async () => {
    const { link, dial, waits, heard } = lab();
    dial().onUp();
    await link.close();
    expect(heard.ends()).toEqual(["left"]);
    expect(waits).toHaveLength(1);
    expect(link.connected).toBe(false);
  });
});
