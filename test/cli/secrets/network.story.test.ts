import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { unsealSettings } from "../../../agent/network/settings-history.ts";
import { NETWORK_BUNDLE, type NetworkSettings } from "../../../shared/contract/documents/network-settings.ts";
import type { SiteRecord } from "../../../shared/contract/documents/site-record.ts";
import { sealedValuesOf } from "../../../shared/contract/documents/site-secrets.ts";
import { createAuthority } from "../../lab/git/certificates.ts";
import { boxOf } from "../../support/fleet.ts";
import { ADA } from "../release/release-fleet.ts";
import { SET, secretFleet } from "./secret-fleet.ts";

function settingsIn(record: SiteRecord, box = boxOf(record.id)): NetworkSettings {
  return unsealSettings(sealedValuesOf(record, NETWORK_BUNDLE), record.id, box);
}

test("settings are sealed for the selected sites, and survive other changes of their records", async () => {
  const { fleet, ada, recordOf } = await secretFleet();
  const { cert, key } = createAuthority().issue(["proxy"]);
  writeFileSync(join(fleet.base, "ca.pem"), key + cert);
  const options = ["--proxy", "http://till@proxy:3128", "--ca", join(fleet.base, "ca.pem"), ...ADA];
  const output = await ada.ok(["network", "set", "-l", "region=south", ...options], "50%off#sesame\n");
  const south = { proxy: "http://till:50%25off%23sesame@proxy:3128", ca: cert };
  const all = (): NetworkSettings[] => ["s-1", "s-2", "s-3"].map((site) => settingsIn(recordOf(site)));
  expect(all()).toEqual([south, south, {}]);
  expect(output).not.toContain("rollout start");
  expect(output + fleet.git("log", "--all", "--patch")).not.toContain("sesame");

  await ada.ok(["network", "set", "s-1", "--keepalive", "20s", ...ADA]);
  await ada.ok(["network", "reset", "s-2", ...ADA]);
  await ada.ok([...SET, "--random", ...ADA]);
  await ada.ok(["secret", "key", "--replace", ...ADA]);
  await ada.ok(["site", "label", "s-1", "s-2", "s-3", "region=south", "ring=all", ...ADA]);
  expect(all()).toEqual([{ ...south, keepalive: "20s" }, {}, south]);

  const draft = readFileSync(join(fleet.folder, "sites/s-3.yaml"), "utf8");
  await fleet.write("sites/s-3.yaml", draft.replace(boxOf("s-3").recipient, boxOf("new machine").recipient));
  await ada.ok(["site", "sign", "sites/s-3.yaml", ...ADA]);
  fleet.commit("a new machine");
  fleet.git("push", "--quiet");
  await ada.ok(["secret", "sign", ...ADA]);
  expect(settingsIn(recordOf("s-3"), boxOf("new machine"))).toEqual(south);
});

test("mistakes are refused before anything is signed", async () => {
  const { ada } = await secretFleet();
  // A real bundle may have this name, and its variables reach only the sites that may run it.
  expect(await ada.refused(["secret", "set", NETWORK_BUNDLE, "PROXY", ...ADA], "x")).toContain("selects no site");
  const mistakes = {
    "--keepalive 20s": "name either sites",
    "s-1 --all --keepalive 20s": "name either sites",
    "s-1": "nothing to set",
    "s-9 --keepalive 20s": "there is no site s-9",
    "-l region=west --keepalive 20s": "no site has the labels",
    "s-1 --keepalive 30d": "between 5s and 1h",
    "s-1 --keepalive 0": "between 5s and 1h",
    "s-1 --proxy socks5://proxy:1080": "address of an HTTP proxy",
    "s-1 --proxy http://till:sesame#@proxy:3128": "has a password",
    "s-1 --proxy http://till@proxy:3128": "not empty",
    "s-1 --ca sites/s-1.yaml": "cannot read a certificate",
  };
  for (const [words, message] of Object.entries(mistakes)) {
    const error = await ada.refused(["network", "set", ...words.split(" "), ...ADA]);
    expect(error).toContain(message);
    expect(error).not.toContain("sesame");
  }
});
