/** The test process itself lives in the "internet", a network namespace that its runner has made. */
import { execFile, spawn } from "node:child_process";
import { chmodSync, closeSync, mkdtempSync, openSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import type { Undo } from "../demo/undo.ts";

/** The runner sets this variable inside of its namespaces. */
export const INSIDE_VARIABLE = "SKERRY_NETWORK_LAB";
/** This name has an IPv4 and an IPv6 address. The DNS server has the same addresses. */
export const HUB_HOST = "hub.lab.test";
const [IPV4, IPV6] = ["192.0.2.1", "2001:db8::1"];

export interface Internet {
  /** Has all files and logs of the lab. */
  folder: string;
  /** Starts a server, which logs to `NAME.log`. It ends with the lab. */
  serve(name: string, command: readonly string[]): void;
}

/** Runs a script, and returns its output. Rejects at the first command that fails. */
export async function shell(script: string): Promise<string> {
  return (await promisify(execFile)("sh", ["-ec", script])).stdout;
}

export async function startInternet(undo: Undo): Promise<Internet> {
  if (process.env[INSIDE_VARIABLE] === undefined)
    throw new Error("this test changes the network, so run it with `npm run test:network`");
  const folder = mkdtempSync(join(tmpdir(), "skerry-network-"));
  chmodSync(folder, 0o755);
  writeFileSync(join(folder, "resolv.conf"), `nameserver ${IPV4}\nnameserver ${IPV6}\n`);
  await shell(`ip link set lo up
    sysctl -q net.ipv6.conf.default.accept_dad=0
    ip address replace ${IPV4} dev lo
    ip address replace ${IPV6} dev lo nodad
    mount --bind ${folder}/resolv.conf /etc/resolv.conf
    mkdir -p /run/netns
    mount -t tmpfs none /run/netns`);
  undo.add(async () => void (await shell(`umount -l /etc/resolv.conf /run/netns; rm -rf ${folder}`)));
  const serve: Internet["serve"] = (name, [program = "", ...args]) => {
    const log = openSync(join(folder, `${name}.log`), "a");
    // The input stays open, because wirefilter ends when it is closed.
    const server = spawn(program, args, { stdio: ["pipe", log, log] });
    closeSync(log);
    undo.add(() => void server.kill("SIGKILL"));
  };
  const records = ["--local=/#/", `--host-record=${HUB_HOST},${IPV4},${IPV6}`];
  serve("dns", ["dnsmasq", "-d", "-C", "/dev/null", "--no-resolv", ...records]);
  return { folder, serve };
}
