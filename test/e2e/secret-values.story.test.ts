import { execFile } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, expect, test } from "vitest";
import type { SiteRecord } from "../../shared/contract/documents/site-record.ts";
import { sealedValuesOf } from "../../shared/contract/documents/site-secrets.ts";
import { type AgeIdentity, generateAgeIdentity } from "../../shared/crypto/age-key.ts";
import { openValue } from "../../shared/crypto/sealed-value.ts";
import { ask as askCluster } from "../lab/demo/cluster.ts";
import { labClusters } from "../lab/demo/clusters.ts";
import { setStage, until } from "../lab/demo/stage.ts";
import { join1, ROLLOUT } from "../lab/demo/story.ts";
import { Undo } from "../lab/demo/undo.ts";
import { joinStage } from "../lab/join/stage.ts";
import { temporaryFile } from "../support/temporary-file.ts";
import { waitFor } from "../support/wait.ts";

const LONG_MS = 240_000;
const KEY = ["--key", "../keys/site"];
const SKERRY = join(import.meta.dirname, "../../dist/skerry.js");

const undo = new Undo();
afterAll(() => undo.all(), LONG_MS);

function skerryIn(cwd: string, env: NodeJS.ProcessEnv): (args: readonly string[], input?: string) => Promise<string> {
  return (args, input = "") => {
    const running = promisify(execFile)(process.execPath, [SKERRY, ...args], { cwd, env });
    running.child.stdin?.end(input);
    return running.then(
      ({ stdout }) => stdout,
      ({ code, stdout, stderr }: Record<string, string>) => `exit ${code}: ${stdout}${stderr}`,
    );
  };
}

test("a new and a replaced machine get their values @long", {
  timeout: LONG_MS,
}, async () => {
  const stage = await joinStage(undo);
  const env = { ...stage.env, XDG_CONFIG_HOME: join(stage.dir, "config") };
  const skerry = skerryIn(stage.fleet.dir, env);
  const path = join(stage.fleet.dir, "sites/s-1.json");
  const valueFor = (box: AgeIdentity) => {
    const { sealed = "" } = sealedValuesOf(JSON.parse(readFileSync(path, "utf8")) as SiteRecord, "till")["PIN"] ?? {};
    return openValue(sealed, { site: "s-1", bundle: "till", name: "PIN" }, box);
  };
  const switchOn = async (batch: string) => {
    writeFileSync(join(stage.dir, "stores.csv"), `site,serial,bundles,region\ns-1,PF-${batch},till,north\n`);
    await skerry(["join", "create", batch, "--from", "../stores.csv"]);
    const box = generateAgeIdentity();
    const machine = { ...stage.newMachine(), box: box.recipient, serial: `PF-${batch}` };
    const ask = async () => (await stage.ask(`joins/${batch}.yaml`, machine)).answer["state"];
    expect(await ask()).toBe("waiting");
    return {
      box,
      accepted: () => until("the hub accepts the record", LONG_MS, async () => (await ask()) === "accepted"),
    };
  };
  const set = ["secret", "set", "till", "PIN", ...KEY, "-l"];
  expect(await skerry([...set, "region=north"], "of the north\n")).toContain("pushed main");
  expect(await skerry([...set, "region=south"], "of the south\n")).toContain("pushed main");

  const first = await switchOn("first");
  const accept = ["site", "accept", "--batch", "first", ...KEY];
  expect(await skerry(accept)).toMatch(/^exit 3: .*s-1 would get the secrets of till\/PIN.*--with-secrets/);
  expect(await skerry([...accept, "--with-secrets"])).toContain("signed site records: 1");
  expect(valueFor(first.box)).toBe("of the north");
  await first.accepted();

  const second = await switchOn("second");
  const replace = ["site", "replace", "s-1", "--batch", "second", ...KEY];
  expect(await skerry(replace)).toMatch(/^exit 3: .*--with-secrets/);
  // An edit of the record gives the new machine no values of others.
  writeFileSync(path, readFileSync(path, "utf8").replace("north", "south"));
  expect(await skerry([...replace, "--with-secrets"])).toContain("signed site records: 1");
  expect(valueFor(second.box)).toBe("of the north");
  expect(() => valueFor(first.box)).toThrow("encrypted for other keys");
  await second.accepted();
});

test("a new machine waits until each secret that its Secrets use has a value for it @long", {
  timeout: LONG_MS,
}, async () => {
  const stage = await joinStage(undo);
  const skerry = skerryIn(stage.fleet.dir, { ...stage.env, XDG_CONFIG_HOME: join(stage.dir, "config") });
  stage.fleet.put("bundles/till/bundle.yaml", BUNDLE.replace("[PIN]", "[PIN, UNUSED]"));
  stage.fleet.put("bundles/till/all.yaml", manifestsOf("1.2.0"));
  expect(await skerry(["release", "till", "--key", "../keys/pos", "--key", "../keys/root"])).toContain(
    "published till@1.2.0",
  );
  writeFileSync(join(stage.dir, "stores.csv"), "site,serial,bundles\ns-1,PF-1,till\n");
  await skerry(["join", "create", "new", "--from", "../stores.csv"]);
  await stage.ask("joins/new.yaml", { ...stage.newMachine(), serial: "PF-1" });

  const accept = ["site", "accept", "--batch", "new", "--with-secrets", ...KEY];
  const [, advice = ""] =
    /^exit 3: .*s-1 would refuse a bundle.*; run `skerry ([^`]*)`$/m.exec(await skerry(accept)) ?? [];
  expect(advice).toBe("secret set till PIN --site s-1");
  expect(await skerry(["secret", "set", "till", "PIN", "--site", "s-11", ...KEY], "1234\n")).toContain("no site s-11");
  expect(await skerry([...advice.split(" "), ...KEY], "1234\n")).toContain("pushed main");
  expect(await skerry(accept)).toContain("signed site records: 1");
  const record = JSON.parse(readFileSync(join(stage.fleet.dir, "sites/s-1.json"), "utf8")) as SiteRecord;
  expect(Object.keys(sealedValuesOf(record, "till"))).toEqual(["PIN"]);
});

const BUNDLE = `kind: BundleSource/v1
name: till
version: 1.2.0
content: { manifests: . }
scope: [{ sites: {} }]
health: { holdFor: 1s, deadline: 2m }
secretVariables: [PIN]
`;
const manifestsOf = (version: string): string => `apiVersion: v1
kind: Namespace
metadata: { name: till }
---
apiVersion: v1
kind: Secret
metadata: { name: till, namespace: till, labels: { version: ${version} } }
stringData: { pin: "\${PIN}" }
`;

test("a rotation after a revert changes no program, and the release follows a hotfix @long", {
  timeout: 600_000,
}, async () => {
  const clusters = await labClusters(2, undo, { hasWatchList: true });
  const hubTokenFile = temporaryFile("token");
  writeFileSync(hubTokenFile, "a-long-random-word");
  const stage = await setStage({ clusters, hubTokenFile, rollout: ROLLOUT, say: () => {}, undo });
  await join1.play(stage, () => {});
  const { fleet, sites, hub, dir } = stage;
  const run = skerryIn(fleet.dir, {
    ...process.env,
    SKERRY_HUB: hub.url,
    SKERRY_TOKEN_FILE: hubTokenFile,
    XDG_CONFIG_HOME: join(dir, "config"),
  });
  const skerry = async (command: string, input?: string): Promise<string> => {
    const output = await run(command.match(/"[^"]*"|\S+/g) ?? [], input);
    expect(output).not.toMatch(/^exit /);
    return output;
  };
  const key = (name: string) => `--key ${join(fleet.keys, name)}`;
  const release = (version: string) => {
    fleet.put("bundles/till/all.yaml", manifestsOf(version));
    return skerry(`release till --version ${version} --watch ${key("pos")}`);
  };
  const untilSitesRun = (version: string, pin: string) =>
    waitFor(async () => {
      for (const cluster of clusters) {
        const { body } = await askCluster(cluster, "GET", "/api/v1/namespaces/till/secrets/till");
        expect(body).toMatchObject({ metadata: { labels: { version } }, data: { pin: btoa(pin) } });
      }
    });
  for (const { id, labels, reportKey, logFile } of sites) {
    const [box] = /age1\w+/.exec(readFileSync(logFile, "utf8")) ?? [];
    fleet.put(`sites/${id}.yaml`, JSON.stringify({ id, labels, box, bundles: ["pos"], reportKeys: [reportKey] }));
    await skerry(`site sign sites/${id}.yaml ${key("site")}`);
  }
  await fleet.publishTrust();
  fleet.put("bundles/till/bundle.yaml", BUNDLE);
  fleet.put("bundles/till/all.yaml", manifestsOf("1.2.0"));
  await skerry(`bundle add till ${key("root")} ${key("site")}`);
  await skerry(`secret set till PIN ${key("site")}`, "old password");
  fleet.put("rollouts/till.yaml", "kind: Rollout/v1\nbundle: till\nversion: 1.2.0\nsites: {}\nwaves: []\n");
  await release("1.2.0");
  await release("1.3.0");
  await skerry("rollout revert till --reason bad --who ada");
  await waitFor(async () => expect(await run(["rollout", "status", "till"])).toContain("1.3.0 reverted:"));
  await untilSitesRun("1.2.0", "old password");

  const advice = await skerry(`secret set till PIN ${key("site")}`, "new password");
  const [recommended = ""] = /rollout start [^`]*/.exec(advice) ?? [];
  await skerry(`${recommended} --who ada`);
  await skerry("rollout watch till");
  await untilSitesRun("1.2.0", "new password");

  await release("1.2.1");
  await untilSitesRun("1.2.1", "new password");
  await release("1.3.0");
  await untilSitesRun("1.3.0", "new password");
});
