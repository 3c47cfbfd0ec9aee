import { describe, it } from "vitest";
import { freePort } from "../../support/free-port.ts";
import { startMosquitto } from "../../support/mosquitto.ts";
import { externalLab } from "./external-lab.ts";
import { externalContract } from "./external-suite.ts";
import { busContract } from "./suite.ts";

if (process.env["SKERRY_MOSQUITTO"] === "1") {
  for (const contract of [busContract, externalContract]) {
    contract("mosquitto", async () => {
      const port = await freePort();
      const { stop: end } = await startMosquitto(port);
      return externalLab({ account: { url: `mqtt://127.0.0.1:${port}` }, port: () => port, end });
    });
  }
} else {
  describe("bus over mosquitto", () => {
    it("passes the contract", ({ skip }) => skip("set SKERRY_MOSQUITTO=1 where Mosquitto is installed"));
  });
}
