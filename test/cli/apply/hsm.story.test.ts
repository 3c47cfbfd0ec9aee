import { execFile } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { blockOf } from "../../support/page-blocks.ts";
import { skipUnless } from "../../support/skip-unless.ts";
import { ADA, releaseFleet } from "../release/release-fleet.ts";
import { rolloutYaml } from "./team.ts";

const PAGE = "operate/pipeline.md";
const MODULE = "/usr/lib/softhsm/libsofthsm2.so";
const SKERRY = join(import.meta.dirname, "../../../dist/skerry.js");
const WITH_HSM = skipUnless(existsSync(MODULE) && existsSync("/usr/bin/pkcs11-tool"), "install softhsm2 and opensc");

test("the recipe signs a version with a key that stays in SoftHSM", WITH_HSM, async () => {
  const fleet = await releaseFleet();
  const [SOFTHSM2_CONF, SSH_ASKPASS] = [join(fleet.base, "softhsm.conf"), join(fleet.base, "askpass")];
  writeFileSync(SOFTHSM2_CONF, `directories.tokendir = ${fleet.base}/tokens\n`);
  writeFileSync(SSH_ASKPASS, '#!/bin/sh\necho "$PIN"\n', { mode: 0o755 });
  const env = {
    ...process.env,
    MODULE,
    PIN: "4711",
    SOFTHSM2_CONF,
    SSH_ASKPASS,
    SSH_ASKPASS_REQUIRE: "force",
    HOME: fleet.base,
  };
  // The agent ends with its command.
  const shell = (...lines: string[]) =>
    promisify(execFile)("ssh-agent", ["sh", "-ec", lines.join("\n")], { cwd: fleet.folder, env });
  await shell(
    "mkdir ../tokens",
    'softhsm2-util --init-token --free --label ci --pin "$PIN" --so-pin 123456',
    blockOf(PAGE, "pkcs11-tool"),
  );
  const root = fleet.read("root.yaml").replace("keys: {", "keys: { release: release.pub,");
  await fleet.write("root.yaml", root.replace("pos, keys: [ada, bob]", "pos, keys: [release]"));
  await fleet.ok("root", "rotate", "--from", "root.yaml");
  await fleet.ok("root", "sign", ...ADA);
  await fleet.write("rollouts/pos.yaml", rolloutYaml("pos"));
  fleet.commit("a key in an HSM");
  fleet.git("push", "--quiet");
  await shell(`skerry() { "${process.execPath}" "${SKERRY}" "$@"; }`, blockOf(PAGE, "ssh-add"));
  expect((await fleet.ok("bundle", "show", "pos@1.4.2")).join("\n")).toMatch(/published.*signed by:? +release /s);
});
