import { spawn } from "node:child_process";
import { once } from "node:events";
import { connect } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { pipeline } from "node:stream";
import { createServer } from "node:tls";
import { test } from "vitest";
import { selfSigned } from "../../hub/common/tls/certificate.ts";
import { Undo } from "../lab/demo/undo.ts";
import { tlsFleet } from "../lab/solo/tls-fleet.ts";
import { freePort } from "../support/free-port.ts";
import { NEEDS_MOSQUITTO, startMosquitto } from "../support/mosquitto.ts";
import { releasedPrograms } from "../support/released-programs.ts";
import { waitUntil } from "../support/wait.ts";

test.concurrent.for(["today", "0.5.0", "0.3.0"])(
  "an agent of %s that has fallen back to the hub returns to the broker",
  NEEDS_MOSQUITTO,
  async (version, { onTestFinished }) => {
    const undo = new Undo();
    onTestFinished(() => undo.all());
    const fleet = await tlsFleet(undo);
    const certificate = selfSigned(["localhost"], Date.now());
    const [plainPort, tlsPort] = [await freePort(), await freePort()];
    const [broker, hub] = [`mqtts://localhost:${tlsPort}`, `mqtts://localhost:${fleet.hubPort}`];
    const root = fleet.publishRoot(1, ...[broker, hub].map((url) => ({ url, ca: certificate.cert })));
    const config = { dataDir: "hub", port: fleet.hubPort, broker: { url: `mqtt://127.0.0.1:${plainPort}` } };
    await fleet.startReplica(certificate, root, config);

    const sources = `[{ git: "${fleet.gitUrl}" }]`;
    let isAt: (url: string) => boolean;
    if (version === "today") {
      const agent = await fleet.startAgent(root, { sources });
      isAt = (url) => agent.status().hub?.connected === true && agent.status().hub?.url === url;
    } else isAt = startReleased(version, fleet.writeAgentConfig(root, { sources }), undo);
    await waitUntil(() => isAt(hub));

    // Sites reach the broker through a load balancer that ends TLS.
    const balancer = createServer(certificate, (site) =>
      pipeline(site, connect(plainPort, "127.0.0.1"), site, () => {}),
    );
    await once(balancer.listen(tlsPort, "127.0.0.1"), "listening");
    undo.add(() => void balancer.close());
    undo.add((await startMosquitto(plainPort)).stop);
    await waitUntil(() => isAt(broker));
    fleet.rollOut(1);
    await waitUntil(async () => (await fleet.greeting()) === "v1" && isAt(broker));
  },
);

/** Returns a function that tells whether the agent's last connection was to this address. */
function startReleased(version: string, config: string, undo: Undo): (url: string) => boolean {
  const program = join(releasedPrograms(version, undo), "skerry-agent.js");
  const agent = spawn(process.execPath, [program, "run", "--config", config], { stdio: ["ignore", "pipe", "inherit"] });
  const exited = once(agent, "exit");
  undo.add(async () => void (agent.kill(), await exited));
  let last = "";
  createInterface(agent.stdout).on("line", (line) => {
    if (line.includes('"connected to the hub"')) last = line;
  });
  return (url) => last.includes(url);
}
