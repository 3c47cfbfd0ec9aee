import { describe, expect, it } from "vitest";
import { waitFor } from "../../support/wait.ts";
import { text } from "./link-events.ts";
import { type BusLab, busStage } from "./stage.ts";

const REPORT = "pos-1 skerry/1/harbour/pos-1/up/report";

/** Over a broker outside of the hub, which keeps messages and connections while no hub runs. */
export function externalContract(name: string, setup: () => Promise<BusLab>): void {
  describe(`external broker over ${name}`, () => {
    const stage = busStage(setup);
    const { connected } = stage;

    it("keeps a message until a hub has stored it", async () => {
      const { link } = await connected("pos-1");
      stage.hub.onMessage.mockImplementationOnce(() => new Promise(() => undefined));
      await link.publish("up/report", text("r1"));
      await waitFor(() => expect(stage.hub.messages()).toEqual([`${REPORT} r1`]));
      await stage.bus.close();
      await stage.startHub();
      await waitFor(() => expect(stage.hub.messages()).toEqual([`${REPORT} r1`]));
    });

    it("delivers a message again that the hub could not store, and nothing after it before", async () => {
      const { link, events } = await connected("pos-1");
      stage.hub.onMessage.mockRejectedValueOnce(new Error("the disk is full"));
      for (const number of [1, 2, 3]) await link.publish("up/report", text(`r${number}`));
      const expected = ["r1", "r1", "r2", "r3"].map((report) => `${REPORT} ${report}`);
      await waitFor(() => expect(stage.hub.messages()).toEqual(expected));
      expect(events.connects()).toBe(1);
    });

    it("keeps what sites send while no hub runs, and their connections", async () => {
      const { link, events } = await connected("pos-1");
      await stage.bus.close();
      await link.publish("up/report", text("r1"));
      const later = await connected("pos-2");
      await later.link.publish("up/hello", text("new"));
      await stage.startHub();
      const expected = [`${REPORT} r1`, "pos-2 skerry/1/harbour/pos-2/up/hello new"];
      await waitFor(() => expect(stage.hub.messages().toSorted()).toEqual(expected));
      expect(events.connects()).toBe(1);
    });

    it("tells the sites when it has lost the hub", async () => {
      const { events } = await connected("pos-1");
      await stage.bus.close();
      await waitFor(() => expect(events.messages()).toContain("down/gone "));
    });

    it("asks connected sites for a new hello when a hub starts, and sends retained messages after it", async () => {
      const { link, events } = await connected("pos-1");
      await stage.bus.close();
      await stage.startHub();
      await waitFor(() => expect(events.messages()).toContain("down/hello "));
      await stage.bus.publish("skerry/1/harbour/pos-1/down/assign", text("a1"), { retain: true });
      await link.publish("up/hello", text("again"));
      const assignments = () => events.messages().filter((line) => line === "down/assign a1");
      await waitFor(() => expect(assignments()).toHaveLength(2));
    });

    it("gives the sites to a hub that takes over, and closes the connection of the one before", async () => {
      const { link } = await connected("pos-1");
      const [before, busBefore] = [stage.hub, stage.bus];
      await stage.startHub();
      await busBefore.close();
      await link.publish("up/report", text("r1"));
      await waitFor(() => expect(stage.hub.messages()).toEqual([`${REPORT} r1`]));
      expect(before.messages()).toEqual([]);
    });
  });
}
