import { connectAsync } from "mqtt";
import { describe, expect, it } from "vitest";
import { mqttLink } from "../../../agent/hub-link/mqtt.ts";
import { clock, FAST, recordLinkEvents, text } from "../../contract/bus/link-events.ts";
import { freePort } from "../../support/free-port.ts";
import { NEEDS_MOSQUITTO, startMosquitto } from "../../support/mosquitto.ts";
import { waitFor } from "../../support/wait.ts";

export function mosquittoLeg(): void {
  describe("MQTT link and a real mosquitto", NEEDS_MOSQUITTO, () => {
    it("connects, publishes, gets retained messages, leaves its will, and reconnects", async () => {
      const port = await freePort();
      let broker = await startMosquitto(port);
      const dial = (site: string) => {
        const heard = recordLinkEvents();
        const options = { fleet: "harbour", site, clock: clock(), random: Math.random, backoff: FAST };
        const url = `mqtt://127.0.0.1:${port}`;
        return { heard, link: mqttLink({ ...options, url, will: text("offline"), keepaliveSeconds: 60 }, heard) };
      };
      const { link, heard } = dial("pos-1");
      // This mosquitto has no topic rules, so the link can also play the hub.
      try {
        await waitFor(() => expect(link.connected).toBe(true));
        await link.publish("up/report", text("r1"));
        await link.publish("down/assign", text("a1"), { retain: true });
        await waitFor(() => expect(heard.messages()).toEqual(["down/assign a1"]));
        const watcher = await connectAsync(`mqtt://127.0.0.1:${port}`);
        const presence: string[] = [];
        watcher.on("message", (topic, frame) => presence.push(`${topic} ${frame}`));
        await watcher.subscribeAsync("skerry/1/harbour/+/presence");
        const later = dial("pos-2");
        await waitFor(() => expect(later.link.connected).toBe(true));
        await later.link.close();
        await waitFor(() => expect(presence).toEqual(["skerry/1/harbour/pos-2/presence offline"]));
        await watcher.endAsync(true);
        await broker.stop();
        await waitFor(() => expect(link.connected).toBe(false));
        broker = await startMosquitto(port);
        await waitFor(() => expect(link.connected).toBe(true));
      } finally {
        await link.close();
        await broker.stop();
      }
    });
  });
}
