import { expect, test } from "vitest";
import { hubAddress } from "../../../agent/hub-link/open-connection.ts";

const secure = { url: "mqtts://hub.example.com:443", ca: "the pinned certificate" };
const plain = { url: "mqtt://10.0.0.1:1883", ca: "" };

test("a site uses all hubs of its root, with TLS first", () => {
  const standby = { url: "mqtts://standby.example.com:443", ca: "another certificate" };
  expect(hubAddress({}, [plain, secure, standby])).toEqual({ hubs: [secure, standby, plain], name: secure.url });
  expect(hubAddress({}, [plain])).toEqual({ hubs: [plain], name: plain.url });
  expect(hubAddress({}, [])).toBeUndefined();
  expect(hubAddress({ adopt: "always" }, [plain])).toBeUndefined();
});

test("the configuration replaces the address, and the site still names the hub of its root", () => {
  const url = "mqtt://127.0.0.1:1883";
  expect(hubAddress({ hub: { url } }, [secure])).toEqual({ hubs: [{ url, ca: secure.ca }], name: secure.url });
  expect(hubAddress({ hub: { url } }, [])).toEqual({ hubs: [{ url, ca: "" }], name: "-" });
});
