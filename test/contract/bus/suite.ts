import { describe, expect, it } from "vitest";
import { PACKET_MAX_BYTES } from "../../../shared/contract/messages/protocol.ts";
import { waitFor } from "../../support/wait.ts";
import { text } from "./link-events.ts";
import { type BusLab, busStage } from "./stage.ts";

/** The contract between the hub's bus and the site's link, over any broker. */
export function busContract(name: string, setup: () => Promise<BusLab>): void {
  describe(`bus over ${name}`, () => {
    const stage = busStage(setup);
    const { connected } = stage;

    it("delivers the messages of one site in order, one at a time", async () => {
      const { link } = await connected("pos-1");
      let running = 0;
      stage.hub.onMessage.mockImplementation(async () => {
        running += 1;
        expect(running).toBe(1);
        await new Promise((resolve) => setTimeout(resolve, Math.random() * 3));
        running -= 1;
      });
      const numbers = Array.from({ length: 20 }, (_, index) => `e${index}`);
      await Promise.all(numbers.map((number) => link.publish("up/event", text(number))));
      await waitFor(() => expect(stage.hub.messages().map((line) => line.split(" ")[2])).toEqual(numbers));
    });

    it("handles different sites in parallel", async () => {
      const [one, two] = [await connected("pos-1"), await connected("pos-2")];
      const commit = Promise.withResolvers<void>();
      stage.hub.onMessage.mockImplementationOnce(() => commit.promise);
      const slow = one.link.publish("up/report", text("r1"));
      await waitFor(() => expect(stage.hub.onMessage).toHaveBeenCalled());
      await two.link.publish("up/report", text("r2"));
      await waitFor(() => expect(stage.hub.messages()).toHaveLength(2));
      commit.resolve();
      await slow;
    });

    it("delivers a message twice when it is sent twice", async () => {
      const { link } = await connected("pos-1");
      await link.publish("up/event", text("e1"));
      await link.publish("up/event", text("e1"));
      await waitFor(() => expect(stage.hub.messages()).toHaveLength(2));
    });

    it("delivers a retained assignment to a connected site, and to one that connects later", async () => {
      const now = await connected("pos-1");
      for (const site of ["pos-1", "pos-2"]) {
        await stage.bus.publish(`skerry/1/harbour/${site}/down/assign`, text(`to ${site}`), { retain: true });
      }
      await waitFor(() => expect(now.events.messages()).toEqual(["down/assign to pos-1"]));
      const later = await connected("pos-2");
      await later.link.publish("up/hello", text("hello"));
      await waitFor(() => expect(later.events.messages()).toEqual(["down/assign to pos-2"]));
    });

    it("delivers only the newest retained assignment", async () => {
      for (const number of [1, 2, 3]) {
        await stage.bus.publish("skerry/1/harbour/pos-1/down/assign", text(`a${number}`), { retain: true });
      }
      await stage.bus.publish("skerry/1/harbour/pos-1/down/trust", text("t1"), { retain: true });
      const { link, events } = await connected("pos-1");
      await link.publish("up/hello", text("hello"));
      await waitFor(() => expect(events.messages()).toHaveLength(2));
      expect(events.messages().toSorted()).toEqual(["down/assign a3", "down/trust t1"]);
    });

    it("drops a message for a disconnected site if it is not retained", async () => {
      await stage.bus.publish("skerry/1/harbour/pos-1/down/ask", text("gone"), { retain: false });
      const { events } = await connected("pos-1");
      await stage.bus.publish("skerry/1/harbour/pos-1/down/ask", text("now"), { retain: false });
      await waitFor(() => expect(events.messages()).toEqual(["down/ask now"]));
    });

    it("keeps the order of messages to a site", async () => {
      const { events } = await connected("pos-1");
      const lines = Array.from({ length: 20 }, (_, index) => `${index}`);
      for (const line of lines)
        await stage.bus.publish("skerry/1/harbour/pos-1/down/ack", text(line), { retain: false });
      await waitFor(() => expect(events.messages()).toEqual(lines.map((line) => `down/ack ${line}`)));
    });

    it("reports a site as offline after a lost and after a closed connection", async () => {
      const { link, events } = await connected("pos-1");
      await link.publish("presence", text("online"), { retain: true });
      stage.lab.cut("pos-1");
      const offline = "pos-1 skerry/1/harbour/pos-1/presence offline pos-1";
      await waitFor(() => expect(stage.hub.messages().filter((line) => line === offline)).toHaveLength(1));
      await waitFor(() => expect(events.connects()).toBe(2));
      await link.close();
      await waitFor(() => expect(stage.hub.messages().filter((line) => line === offline)).toHaveLength(2));
    });

    it("reports no site as offline when the hub stops", async () => {
      await connected("pos-1");
      await stage.bus.close();
      await new Promise((resolve) => setTimeout(resolve, 30));
      expect(stage.hub.messages()).toEqual([]);
    });

    it("refuses messages and frames that do not fit in a packet", async () => {
      const { link, events } = await connected("pos-1");
      const large = new Uint8Array(PACKET_MAX_BYTES);
      await expect(link.publish("up/report", large)).rejects.toMatchObject({ code: "too-large" });
      await expect(
        stage.bus.publish("skerry/1/harbour/pos-1/down/assign", large, { retain: true }),
      ).rejects.toMatchObject({
        code: "too-large",
      });
      const fits = large.subarray(0, PACKET_MAX_BYTES - 100);
      await link.publish("up/report", fits);
      await stage.bus.publish("skerry/1/harbour/pos-1/down/assign", fits, { retain: true });
      await waitFor(() => expect(events.frames()).toEqual([fits.byteLength]));
      expect(events.connects()).toBe(1);
    });

    it("replaces a connection by a later one of the same site", async () => {
      const first = await connected("pos-1");
      const second = await connected("pos-1");
      await waitFor(() => expect(first.events.ends().length).toBeGreaterThan(0));
      await first.link.close();
      // The two replace each other until the first is closed, so the second may still be
      // reconnecting.
      await waitFor(() => second.link.publish("up/report", text("r1")));
    });

    it("counts bytes over all connections", async () => {
      const { link, events } = await connected("pos-1");
      await link.publish("up/report", new Uint8Array(5000));
      const before = link.bytes;
      expect(before.up).toBeGreaterThan(5000);
      stage.lab.cut("pos-1");
      await waitFor(() => expect(events.connects()).toBe(2));
      expect(link.bytes.up).toBeGreaterThan(before.up);
      expect(link.bytes.down).toBeGreaterThan(before.down);
    });
  });
}
