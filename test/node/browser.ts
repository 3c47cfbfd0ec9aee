import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { BrowserContext } from "playwright-core";
import { onTestFinished } from "vitest";
import { CHROMIUM, startChromium } from "../browser/chromium.ts";
import { CONTROL, type Machine } from "./machine.ts";
import { eventually } from "./wait.ts";

export const HUB_PAGE = "http://127.0.0.1:21080";
export const SITE_PAGE = "http://box.lan:9464";
const NODE_ADDRESS = "198.18.0.2";

/** Starts Chromium in the WAN for one test, and forwards the site page as the manual says. */
export async function browserInWan(node: Machine): Promise<BrowserContext> {
  const forward = "kubectl -n skerry-system port-forward --address 0.0.0.0 svc/skerry-agent 9464";
  await node.run("sh", "-c", `setsid ${forward} >>log/port-forward.log 2>&1 &`);
  await eventually(() => node.inWan("curl", "-fsS", `http://${NODE_ADDRESS}:9464/livez`));
  const program = join(node.folder, "chromium");
  writeFileSync(program, `#!/bin/sh\nexec '${CONTROL}' '${node.folder}' wan '${CHROMIUM}' "$@"\n`, { mode: 0o755 });
  const browser = await startChromium({ program, hosts: { "box.lan": NODE_ADDRESS } });
  onTestFinished(() => browser.close());
  const context = await browser.newContext({ viewport: { width: 1360, height: 900 } });
  context.setDefaultTimeout(400_000);
  return context;
}
