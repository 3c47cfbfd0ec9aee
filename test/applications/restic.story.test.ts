import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { parseAllDocuments } from "yaml";
import { prebuiltFolder } from "../k8s/prebuilt.ts";
import { skipUnless } from "../support/skip-unless.ts";
import { temporaryFile } from "../support/temporary-file.ts";
import { waitUntil } from "../support/wait.ts";

const BIN = prebuiltFolder("restic", process.env);
const NEEDS_RESTIC = skipUnless(existsSync(BIN), "restic is missing: run `node test/k8s/fill-cache.ts`");
const MANIFESTS = join(import.meta.dirname, "../../examples/restic-backup/manifests/backup.yaml");

test(
  "the backup example keeps a cache, waits for a lock, and restores nothing from the future",
  NEEDS_RESTIC,
  async () => {
    const cwd = dirname(temporaryFile("volume"));
    const objects = parseAllDocuments(readFileSync(MANIFESTS, "utf8")).map((document) => document.toJS());
    for (const [name, script] of Object.entries<string>(objects.find(({ data }) => data?.["backup.sh"]).data))
      writeFileSync(join(cwd, name), script.replaceAll("/volume", `${cwd}/volume`));
    const env = {
      PATH: `${BIN}:${process.env["PATH"]}`,
      HOME: cwd,
      TZ: "UTC",
      RESTIC_PASSWORD: "a",
      RESTIC_REPOSITORY: "repo",
    };
    const sh = (script: string) => promisify(execFile)("sh", ["-ec", script], { cwd, env });
    await sh("restic init; mkdir -p volume/data; echo milk >volume/data/list; mkfifo pipe");

    // Like a prune, this command holds the exclusive lock. It does so until it gets its password.
    const locker = spawn("restic", ["key", "passwd", "--new-password-file", "pipe"], { cwd, env, stdio: "ignore" });
    onTestFinished(() => void locker.kill("SIGKILL"));
    await waitUntil(() => readdirSync(join(cwd, "repo/locks")).some((name) => /^\w{64}$/.test(name)));
    const backup = sh("sh backup.sh before-migration >log");
    await Promise.race([backup, waitUntil(async () => (await sh("cat log || true")).stdout.includes("waiting"))]);
    await Promise.all([sh("echo a >pipe"), once(locker, "exit"), backup]);
    expect((await sh("ls volume/cache/*/snapshots/*")).stdout.trim()).toBe(readdirSync(join(cwd, "repo/snapshots"))[0]);

    await sh("rm -r volume/*; sh restore.sh");
    expect(readFileSync(join(cwd, "volume/data/list"), "utf8")).toBe("milk\n");
    await sh("restic backup --time '2200-01-01 00:00:00' volume/data; rm -r volume/*");
    await expect(sh("sh restore.sh")).rejects.toMatchObject({ stdout: expect.stringContaining("from the future") });
    expect(existsSync(join(cwd, "volume/data"))).toBe(false);
  },
);
