import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { skipUnless } from "./skip-unless.ts";
import { waitFor } from "./wait.ts";

export const NEEDS_MOSQUITTO = skipUnless(
  process.env["SKERRY_MOSQUITTO"] === "1",
  "set SKERRY_MOSQUITTO=1 where Mosquitto is installed",
);

/** A mosquitto on this port of 127.0.0.1, which lets in every client and remembers nothing. */
export async function startMosquitto(port: number): Promise<{ stop(): Promise<void> }> {
  const folder = mkdtempSync(join(tmpdir(), "skerry-mosquitto-"));
  const config = join(folder, "mosquitto.conf");
  writeFileSync(config, `listener ${port} 127.0.0.1\nallow_anonymous true\n`);
  // Distributions install it in a folder that is only in the path of root.
  const env = { ...process.env, PATH: `${process.env["PATH"]}${delimiter}/usr/sbin` };
  const broker = spawn("mosquitto", ["-c", config], { env, stdio: "ignore" });
  await once(broker, "spawn");
  await waitFor(async () => {
    const socket = connect(port, "127.0.0.1");
    await once(socket, "connect");
    socket.destroy();
  });
  return {
    async stop() {
      const exited = broker.exitCode === null && broker.signalCode === null ? once(broker, "exit") : undefined;
      broker.kill();
      await exited;
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
