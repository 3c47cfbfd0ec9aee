import { spawn } from "node:child_process";
import type { CliContext } from "../context.ts";

/** On Windows, `start` would need a shell, which reads the `&` in a URL as the end of a command. */
const OPENERS: Partial<Record<NodeJS.Platform, readonly [program: string, ...args: string[]]>> = {
  darwin: ["open"],
  win32: ["rundll32", "url.dll,FileProtocolHandler"],
};

/** Over SSH, a browser would open on another screen, or not at all. */
export function hasBrowser({
  SSH_CONNECTION: ssh,
  DISPLAY: x11,
  WAYLAND_DISPLAY: wayland,
}: CliContext["env"]): boolean {
  return !ssh && (process.platform in OPENERS || Boolean(x11 || wayland));
}

/**
 * Opens the URL. The promise resolves to false if no browser could be opened, and otherwise never.
 */
export function openBrowser(url: string, env: CliContext["env"]): Promise<boolean> {
  return new Promise((resolve) => {
    const [program, ...args] = OPENERS[process.platform] ?? ["xdg-open"];
    // The browser is detached, so that it stays open when this command ends.
    const child = spawn(program, [...args, url], { env, stdio: "ignore", detached: true });
    child.on("error", () => resolve(false));
    child.on("exit", (code) => code !== 0 && resolve(false));
    child.unref();
  });
}
