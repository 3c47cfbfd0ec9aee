import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { dirname, join } from "node:path";
import { describe, expect, test } from "vitest";
import { parse, parseAllDocuments } from "yaml";
import { runProcess } from "../../cli/run-process.ts";
import { rolloutFile } from "../../shared/contract/documents/rollout.ts";
import { durationMs } from "../../shared/contract/documents/schema-types.ts";
import { readYaml } from "../../shared/yaml/read-yaml.ts";
import { temporaryFile } from "../support/temporary-file.ts";

const read = (file: string): string => readFileSync(join(import.meta.dirname, "../../examples", file), "utf8");

/** Runs the script of a container. The PATH has nothing but `programs`, which are shell scripts. */
async function run(file: string, container: unknown[], programs: Record<string, string>, env: object = {}) {
  const script = String(
    parseAllDocuments(read(file))
      .at(-1)
      ?.getIn([...container, "args", 0]),
  );
  const folder = dirname(temporaryFile("programs"));
  for (const [name, text] of Object.entries(programs))
    writeFileSync(join(folder, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  // Functions take precedence even in a shell that has these programs built in.
  const functions = Object.keys(programs).map((name) => `${name}() { "$PATH/${name}" "$@"; }\n`);
  const options = { cwd: folder, env: { ...env, PATH: folder } };
  const { error, stdout } = await runProcess("/bin/sh", ["-ec", functions.join("") + script], options);
  return { code: error?.code ?? 0, output: stdout.toString().trim() };
}

describe("examples/os-patch", () => {
  // The script reaches the node only through `nsenter`. Its stand-in prints the last word of each
  // command that would change the node. It runs only `date`, at the time $NOW, or $LATER after apt.
  // After a wait, it is night and the clock is synchronized.
  const nsenter = `shift 4; for last; do :; done
    case "$1 $2" in
      "test -f") exec /usr/bin/test -f "$last";;
      "test -e") case "$last" in /run/*) [ "$REBOOT" ];; *) [ -e patched ] || [ "$PATCHED" = "$last" ];; esac;;
      timedatectl*) [ -e waited ] && echo yes || echo "$SYNCED";;
      env*) [ -e patched ] && NOW=\${LATER:-$NOW}; [ -e waited ] && NOW=16:00; exec /usr/bin/env "$2" /bin/date -d "2026-07-01 $NOW UTC" "$last";;
      touch*) : >patched;;
      *) printf "%s " "$last"; [ "$last" != "$FAILS" ];;
    esac`;
  const programs = { nsenter, sleep: '[ "$1" != 60 ] || { printf "wait "; : >waited; }', tr: 'exec /usr/bin/tr "$@"' };
  const plan = parseAllDocuments(read("os-patch/manifests/plan.yaml")).at(-1)?.toJS() as {
    spec: { jobActiveDeadlineSecs: number; upgrade: { envs: { name: string; value: string }[] } };
  };
  const atNight = {
    ...Object.fromEntries(plan.spec.upgrade.envs.map(({ name, value }) => [name, value])),
    SITE_ZONE: "Asia.Tokyo",
    SYSTEM_UPGRADE_PLAN_LATEST_VERSION: "round-2",
    // It is 01:00 in Tokyo.
    NOW: "16:00",
    SYNCED: "yes",
    REBOOT: "required",
  };
  const [PATCHED, NOON] = ["/var/lib/os-patch.round-2", "03:00"];

  test.each([
    ["succeeds if no reboot is required", { REBOOT: "" }, 0, "-a update upgrade"],
    ["does not succeed before a required reboot", {}, 1, "-a update upgrade reboot"],
    ["fails without its repository", { FAILS: "update" }, 1, "-a update"],
    ["does not reboot after a failed upgrade", { FAILS: "upgrade" }, 1, "-a update upgrade"],
    ["waits for the night at a site that is installed at noon", { NOW: NOON, REBOOT: "" }, 0, "wait -a update upgrade"],
    ["waits just before the window", { NOW: "15:59" }, 1, "wait -a update upgrade reboot"],
    [
      "reboots in the next night if the window closes during the upgrade",
      { NOW: "18:59", LATER: "19:00" },
      1,
      "-a update upgrade wait reboot",
    ],
    ["does not reboot a patched node at noon", { PATCHED, NOW: NOON }, 1, "wait reboot"],
    ["reboots a patched node in a later night", { PATCHED }, 1, "reboot"],
    ["succeeds after the reboot, even if the window has closed", { PATCHED, NOW: NOON, REBOOT: "" }, 0, ""],
    ["patches again in the next round", { PATCHED: "/var/lib/os-patch.round-1", REBOOT: "" }, 0, "-a update upgrade"],
    ["does not trust a clock that is not synchronized", { SYNCED: "no" }, 1, "wait -a update upgrade reboot"],
    ["does not take UTC for an unknown time zone", { SITE_ZONE: "unknown", NOW: "02:00" }, 1, ""],
  ])("%s", async (_title, env, code, output) => {
    const result = await run("os-patch/manifests/plan.yaml", ["spec", "upgrade"], programs, { ...atNight, ...env });
    expect(result).toEqual({ code, output });
  });

  test("neither the Job nor the bundle gives up before the first night of a site that joins at 04:00", () => {
    const { health } = parse(read("os-patch/bundle.yaml")) as { health: { deadline: string } };
    expect(plan.spec.jobActiveDeadlineSecs).toBe(0);
    // The night in which the clocks go back has one more hour.
    expect(durationMs(health.deadline)).toBeGreaterThanOrEqual(durationMs("25h"));
  });

  test("has a valid rollout in waves", () => {
    expect(readYaml(read("os-patch/rollout.yaml"), "rollout.yaml", rolloutFile).waves).toHaveLength(3);
  });
});

describe("examples/shop-checks", () => {
  const container = ["spec", "template", "spec", "containers", 0];
  const busybox = Object.fromEntries(
    ["timeout", "nc", "true", "df", "awk", "dd"].map((name) => [name, `exec /bin/busybox ${name} "$@"`]),
  );
  const lacksBusybox = !existsSync("/bin/busybox");

  test("check-network tells an open port from a closed one", async ({ skip }) => {
    skip(lacksBusybox, "busybox is not installed");
    const server = createServer((socket) => socket.destroy());
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const { port } = server.address() as AddressInfo;
    const env = { SKERRY_PARAM_HOST: "127.0.0.1", SKERRY_PARAM_PORT: String(port) };
    const check = () => run("shop-checks/actions/check-network.yaml", container, busybox, env);
    const open = await check();
    await new Promise((resolve) => server.close(resolve));
    expect(open).toEqual({ code: 0, output: `ok: 127.0.0.1 accepts connections on port ${port}` });
    expect(await check()).toEqual({ code: 1, output: `failed: 127.0.0.1 accepts no connection on port ${port}` });
  });

  test.for([
    ["ok: the disk can be written", 0, "100", {}],
    ["91% full, which is more than 85%", 1, "85", { df: "echo; echo disk 100 91 9 91% /disk" }],
    ["cannot be written: Read-only", 1, "100", { dd: "echo Read-only >&2; exit 1" }],
  ] as const)("check-disk says `%s`", async ([text, code, limit, programs], { skip }) => {
    skip(lacksBusybox, "busybox is not installed");
    const env = { SKERRY_PARAM_MAX_PERCENT: limit };
    const result = await run("shop-checks/actions/check-disk.yaml", container, { ...busybox, ...programs }, env);
    expect(result).toEqual({ code, output: expect.stringContaining(text) });
  });
});
