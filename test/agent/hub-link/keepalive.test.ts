import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { readIdleLimit, saveIdleLimit } from "../../../agent/hub-link/idle-limit-file.ts";
import { Keepalive, type KeepaliveOptions } from "../../../agent/hub-link/keepalive.ts";
import { pinger } from "../../../agent/hub-link/pinger.ts";
import { FakeClock } from "../../support/clock.ts";
import { quiet } from "../../support/quiet-log.ts";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
/** A new connection takes about 7 KB, and a ping 56 bytes. */
const PINGS_PER_CONNECT = 125;

/** An idle site behind a network that forgets or closes connections after so many seconds. */
function idleSite(timeouts: { forgets?: number; closes?: number }, options: KeepaliveOptions = {}) {
  const clock = new FakeClock(Date.UTC(2026, 10, 2));
  const line = { forgets: Number.POSITIVE_INFINITY, closes: Number.POSITIVE_INFINITY, isDown: false, ...timeouts };
  const keepalive = new Keepalive(options, clock);
  const counted = { pings: 0, connects: 0 };
  let cut = (): void => {};

  function retry(): void {
    keepalive.onEnd();
    clock.after(5_000, connect);
  }

  function connect(): void {
    keepalive.onAttempt("websocket");
    if (line.isDown) return retry();
    let lastPacketAt = 0;
    let cancelClose: (() => void) | undefined;
    const receive = (command: string): void => {
      lastPacketAt = clock.monotonic();
      cancelClose?.();
      cancelClose = clock.after(line.closes * 1000, cut);
      pings.onPacket(command);
    };
    const ping = (): void => {
      counted.pings += 1;
      if (!line.isDown && clock.monotonic() - lastPacketAt < line.forgets * 1000) receive("pingresp");
    };
    cut = () => {
      pings.stop();
      cancelClose?.();
      retry();
    };
    const pings = pinger(keepalive, { ping, drop: cut });
    counted.connects += 1;
    keepalive.onUp();
    receive("suback");
  }

  function pass(ms: number): typeof counted {
    Object.assign(counted, { pings: 0, connects: 0 });
    clock.advance(ms);
    return { ...counted };
  }

  connect();
  return { clock, line, pass, cut: () => cut(), shown: () => keepalive.describe() };
}

test.each([{ forgets: 30 }, { closes: 30 }])(
  "each idle day behind %j costs at most 1.2 times the pings that are needed, with all reconnects",
  (timeouts) => {
    const site = idleSite(timeouts);
    const needed = 86_400 / 30;
    for (let day = 1; day <= 3; day += 1) {
      const { pings, connects } = site.pass(DAY_MS);
      expect(connects).toBeGreaterThan(0);
      expect(pings + connects * PINGS_PER_CONNECT).toBeLessThanOrEqual(1.2 * needed);
    }
    expect(site.shown()).toMatchObject({ reason: "learned", wantedSeconds: 45 });
  },
);

test("a site returns to its interval within a day after the network has got better, without a reconnect", () => {
  const site = idleSite({ forgets: 15 });
  site.pass(HOUR_MS);
  expect(site.shown().seconds).toBeLessThan(15);
  site.line.forgets = 3600;
  expect(site.pass(DAY_MS).connects).toBe(0);
  expect(site.shown()).toEqual({ seconds: 45, reason: "default" });
  site.line.forgets = 30;
  site.pass(HOUR_MS);
  expect(site.pass(HOUR_MS).connects).toBe(0);
});

test("a clock that goes back by years does not keep the interval short", () => {
  const site = idleSite({ forgets: 30 });
  site.pass(HOUR_MS);
  site.line.forgets = 3600;
  site.clock.step(-1000 * DAY_MS);
  site.pass(DAY_MS);
  expect(site.shown().reason).toBe("default");
});

test("outages are not taken for a NAT, even if the line never stays up for a whole interval", () => {
  const site = idleSite({});
  for (let outage = 0; outage < 20; outage += 1) {
    site.line.isDown = true;
    site.pass(300_000);
    site.line.isDown = false;
    expect(site.pass(30_000).connects).toBe(1);
  }
  expect(site.shown().reason).toBe("default");
});

test("connections that end at odd times, at once, or after an answered ping are not taken for a NAT", () => {
  const site = idleSite({});
  for (const seconds of [20, 44, 30, 6, 6, 6, 80, 80, 80, 80]) {
    site.pass(seconds * 1000);
    site.cut();
  }
  expect(site.shown().reason).toBe("default");
});

test("a metered site gets its long interval", () => {
  const site = idleSite({}, { keepaliveSeconds: 1800 });
  expect(site.pass(DAY_MS)).toEqual({ pings: 48, connects: 0 });
  expect(site.shown()).toEqual({ seconds: 1800, reason: "configured" });
});

test.each([30, 60, 300, 900])("a metered site behind a NAT of %i s comes close to that, and says so", (forgets) => {
  const site = idleSite({ forgets }, { keepaliveSeconds: 1800 });
  expect(site.pass(3 * HOUR_MS).connects).toBeLessThanOrEqual(5);
  expect(site.pass(12 * HOUR_MS).connects).toBe(0);
  expect(site.shown()).toMatchObject({ reason: "learned", wantedSeconds: 1800 });
  expect(site.shown().seconds).toBeGreaterThan(forgets / 1.2);
});

test("an interval that MQTT cannot express is shortened, and the site says so", () => {
  const site = idleSite({}, { keepaliveSeconds: 86_400 });
  expect(site.shown()).toEqual({ seconds: 65_535, reason: "configured", wantedSeconds: 86_400 });
});

test("a restarted agent remembers its interval, and a damaged file or disk does no harm", () => {
  const folder = mkdtempSync(join(tmpdir(), "skerry-keepalive-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  idleSite({ forgets: 30 }, { onIdleLimit: (limit) => saveIdleLimit(folder, limit, quiet) }).pass(HOUR_MS);
  expect(idleSite({ forgets: 30 }, { idleLimit: readIdleLimit(folder) }).pass(HOUR_MS).connects).toBe(0);
  for (const damaged of ["", "null", '{"seconds":0,"testedAt":0}', '{"seconds":28}']) {
    writeFileSync(join(folder, "keepalive.json"), damaged);
    expect(readIdleLimit(folder)).toBeNull();
  }
  expect(() => saveIdleLimit(join(folder, "missing"), { seconds: 28, testedAt: 0 }, quiet)).not.toThrow();
});
