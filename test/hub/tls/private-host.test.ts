import { expect, test } from "vitest";
import { isPrivateHost } from "../../../hub/tls/private-host.ts";

test("only loopback and private networks need no TLS", () => {
  const hosts = ["127.0.0.1", "localhost", "::1", "10.1.2.3", "192.168.0.1", "100.100.1.2", "fd00::1"];
  expect(hosts.filter((host) => !isPrivateHost(host))).toEqual([]);
  expect(["0.0.0.0", "::", "203.0.113.1", "hub.example.com"].filter(isPrivateHost)).toEqual([]);
});
