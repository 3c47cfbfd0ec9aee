/** `network set`, `join create` and `install` take network settings with these options. */

import { X509Certificate } from "node:crypto";
import { unescape } from "node:querystring";
import type { Command } from "commander";
import { type NetworkSettings, NONE, SETTING_NAMES, settingProblem } from "../contract/documents/network-settings.ts";
import { AppError, messageOf } from "../errors.ts";
import { readLimitedFile } from "../files/file-size.ts";
import { parseProxy } from "./proxy.ts";

export interface NetworkOptions {
  proxy?: string;
  noproxy?: string;
  ca?: string;
  keepalive?: string;
}

interface Input {
  /** Resolves a path that the user has given. */
  path(file: string): string;
  readHidden?: ((question: string) => Promise<Buffer>) | undefined;
}

export function withNetworkOptions(command: Command): Command {
  return command
    .option("--proxy <url>", "HTTP proxy, or none; with http://USER@HOST:PORT, type or pipe the password")
    .option("--noproxy <hosts>", "hosts that are reached without the proxy, as in NO_PROXY, or none")
    .option("--ca <file>", "certificate authority of a proxy that inspects TLS, or none")
    .option("--keepalive <time>", "time between pings to the hub, from 5s to 1h, or none to let the site choose");
}

/** Asks for the proxy's password if its address names a user. Throws `usage`. */
export async function readNetworkOptions(options: NetworkOptions, input: Input): Promise<NetworkSettings> {
  const { proxy, noproxy, ca, keepalive } = options;
  const settings: NetworkSettings = {
    ...(proxy !== undefined && { proxy }),
    ...(noproxy !== undefined && { noProxy: noproxy }),
    ...(ca !== undefined && { ca: ca === NONE ? NONE : readCertificates(input.path(ca)) }),
    ...(keepalive !== undefined && { keepalive }),
  };
  if (/:.*@/s.test(proxy?.replace(/^\w+:\/\//, "") ?? "")) {
    throw new AppError("usage", "--proxy has a password, which other users and your shell's history can see", {
      fix: "write --proxy http://USER@HOST:PORT, and type or pipe the password",
    });
  }
  for (const name of SETTING_NAMES) {
    const problem = settingProblem(name, settings[name] ?? NONE);
    if (problem !== null) throw new AppError("usage", `--${name.toLowerCase()} ${problem}`);
  }
  const withUser = proxy?.includes("@") ? parseProxy(proxy) : null;
  return withUser === null ? settings : { ...settings, proxy: await withPassword(withUser, input) };
}

async function withPassword({ protocol, username, host }: URL, input: Input): Promise<string> {
  const typed = await input.readHidden?.(`Password of ${unescape(username)} at the proxy: `);
  const password = String(typed ?? "").replace(/\r?\n$/, "");
  if (/^.+$/.test(password)) return `${protocol}//${username}:${encodeURIComponent(password)}@${host}`;
  throw new AppError("usage", "the proxy's password must be one line that is not empty", {
    where: "standard input",
    fix: "type or pipe the password, or leave the user out of --proxy",
  });
}

/** Takes only the certificates, because a proxy's PEM file often has the private key too. */
function readCertificates(file: string): string {
  try {
    const bytes = readLimitedFile(file);
    const blocks = bytes.toString().match(/-----BEGIN CERTIFICATE-----.*?-----END CERTIFICATE-----/gs) ?? [bytes];
    return blocks.map((block) => new X509Certificate(block).toString()).join("");
  } catch (cause) {
    throw new AppError("usage", `cannot read a certificate from the file of --ca (${messageOf(cause)})`, {
      where: file,
      fix: "ask the network team for the proxy's CA certificate, in PEM or DER",
      cause,
    });
  }
}
