import { existsSync } from "node:fs";
import { type Browser, chromium } from "playwright-core";
import { AppError } from "../../shared/errors.ts";

const ARGS = [
  "--no-sandbox",
  "--disable-gpu",
  "--disable-quic",
  "--no-first-run",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
  // The hubs and proxies of tests sign their own certificates.
  "--ignore-certificate-errors",
];

/** Without these, Chromium connects to the buses of the desktop. */
const NO_DBUS = { DBUS_SESSION_BUS_ADDRESS: "disabled:", DBUS_SYSTEM_BUS_ADDRESS: "disabled:" };

export const CHROMIUM: string = process.env["SKERRY_CHROMIUM"] ?? "/usr/bin/chromium";

interface ChromiumOptions {
  /** This script starts Chromium with its arguments. */
  program?: string;
  /** Maps host names to addresses. The browser reaches no other host than these and 127.0.0.1. */
  hosts?: Readonly<Record<string, string>>;
}

/** Throws `config` where there is no Chromium. */
export async function startChromium({ program = CHROMIUM, hosts = {} }: ChromiumOptions = {}): Promise<Browser> {
  if (!existsSync(CHROMIUM)) {
    throw new AppError("config", "there is no Chromium", {
      where: CHROMIUM,
      fix: "apt-get install chromium, or name another one in SKERRY_CHROMIUM",
    });
  }
  // The last rules keep the browser's own services from reaching other machines.
  const known = Object.entries(hosts).map(([name, address]) => `MAP ${name} ${address}`);
  const rules = [...known, "MAP * ~NOTFOUND", "EXCLUDE 127.0.0.1"];
  const args = [...ARGS, `--host-resolver-rules=${rules.join(", ")}`];
  return chromium.launch({ executablePath: program, args, env: { ...process.env, ...NO_DBUS } });
}
