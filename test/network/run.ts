/** `npm run test:network [-- --long] [-- FILTER...]`: the built programs behind real proxies and bad lines. */
import { spawnSync } from "node:child_process";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { INSIDE_VARIABLE } from "../lab/network/internet.ts";
import { closeWith, runVitest } from "../support/run-vitest.ts";
import { parseSuiteArgs } from "../support/suite-args.ts";

/** Debian's packages, each with one of its programs. */
const PACKAGES: Readonly<Record<string, string>> = {
  curl: "curl",
  "dnsmasq-base": "dnsmasq",
  iproute2: "ip",
  nftables: "nft",
  openssl: "openssl",
  procps: "sysctl",
  "squid-openssl": "/usr/lib/squid/security_file_certgen",
  "vde-switch": "vde_switch",
  "vde-wirefilter": "wirefilter",
};

/** The namespaces have no route to a real network, and their processes end with this one. */
function runInNamespaces(): number {
  const missing = Object.entries(PACKAGES).flatMap(([name, program]) =>
    spawnSync("sh", ["-c", `command -v ${program}`]).status === 0 ? [] : name,
  );
  if (process.getuid?.() !== 0 || missing.length > 0) {
    const install = missing.length > 0 ? `, and more programs: apt-get install ${missing.join(" ")}` : "";
    process.stderr.write(`these tests need root${install}\n`);
    return 1;
  }
  // The proxy variables and the fleets of the developer must not reach the programs.
  const env = { PATH: process.env["PATH"], TMPDIR: tmpdir(), NO_COLOR: "1", [INSIDE_VARIABLE]: "1" };
  const namespaces = ["--net", "--mount", "--pid", "--mount-proc", "--kill-child"];
  return spawnSync("unshare", [...namespaces, ...process.argv], { env, stdio: "inherit" }).status ?? 1;
}

const { values, selection } = parseSuiteArgs({ long: { type: "boolean" } });
if (process.env[INSIDE_VARIABLE] === undefined) process.exitCode = runInNamespaces();
else
  closeWith(
    await runVitest(join(import.meta.dirname, "vitest.config.ts"), selection, [values.long ? "long" : "short"]),
  );
