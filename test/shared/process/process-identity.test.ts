import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, test } from "vitest";
import { processIdentity } from "../../../shared/process/process-identity.ts";
import { skipUnless } from "../../support/skip-unless.ts";

const MODULE = new URL("../../../shared/process/process-identity.ts", import.meta.url).href;
const NEEDS_PROC = skipUnless(process.platform === "linux", "telling ended processes needs /proc of Linux");

test(
  "processes of one boot share its id and clock; a stopped process is not gone, an ended one is",
  NEEDS_PROC,
  async () => {
    const script = `import { processIdentity } from ${JSON.stringify(MODULE)}; console.log(JSON.stringify([processIdentity.boot, processIdentity.now(), processIdentity.self])); setInterval(() => {}, 1000)`;
    const before = processIdentity.now();
    const child = spawn(process.execPath, ["--input-type=module", "-e", script], {
      stdio: ["ignore", "pipe", "inherit"],
    });
    const [chunk] = (await once(child.stdout, "data")) as [Buffer];
    const [boot, now, name] = JSON.parse(chunk.toString()) as [string, number, string];
    expect(boot).toBe(processIdentity.boot);
    expect(now).toBeGreaterThanOrEqual(before);
    expect(now).toBeLessThanOrEqual(processIdentity.now());
    child.kill("SIGSTOP");
    expect([processIdentity.isGone(name), processIdentity.isGone(processIdentity.self)]).toEqual([false, false]);
    const ended = once(child, "exit");
    child.kill("SIGKILL");
    await ended;
    expect(processIdentity.isGone(name)).toBe(true);
  },
);

test("a reused process number is another process, and one of another container is unknown", NEEDS_PROC, () => {
  const [pid, , space] = processIdentity.self.split("@");
  expect(processIdentity.isGone(`${pid}@1@${space}`)).toBe(true);
  expect(processIdentity.isGone(`${pid}@1@pid:[1]`)).toBe(false);
});
