/**
 * Imports 200 clusters with ten applications, and runs the printed commands. One cluster is real,
 * and the machines of the others only ask to join.
 */
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { joinFile } from "../../../shared/contract/documents/join-file.ts";
import { HttpClient } from "../../../shared/http/http-client.ts";
import { readYaml } from "../../../shared/yaml/read-yaml.ts";
import {
  ENCRYPT_SECRET,
  kustomization,
  object,
  SOPS_AGE_KEY,
  useImportTools,
  workload,
  writeFiles,
} from "../../cli/import/old-fleet.ts";
import { ask, type Cluster } from "../../lab/demo/cluster.ts";
import { realClusters } from "../../lab/demo/clusters.ts";
import { Undo } from "../../lab/demo/undo.ts";
import { cloneOverSsh, SLOWLY, startMachine } from "../../lab/git/ssh-fleet.ts";
import { askToJoin, newMachine } from "../../lab/join/machine.ts";
import { freePort } from "../../support/free-port.ts";
import { PATIENCE_MS, waitFor } from "../../support/wait.ts";
import { prebuilt } from "../prebuilt.ts";

const TIMEOUT_MS = 3_600_000;
const STORES = Array.from({ length: 200 }, (_, index) => `store-${index + 1}`);
const REAL_STORE = "store-137";
const APPLICATIONS = ["till", ...Array.from({ length: 9 }, (_, index) => `app-${index + 1}`)];
/** At the real store, only this application has another value than in the old repository. */
const EDITED = "app-7";

for (const tool of ["flux", "go-sops", "kustomize", "kubernetes-helm"] as const) await prebuilt(tool);
useImportTools();

/** Each application has the name of its store, and `till` also has a secret for each store. */
function writeOldRepository(folder: string): void {
  for (const name of APPLICATIONS) {
    const settings = object("ConfigMap", name, 'data: { store: "${STORE}" }');
    writeFiles(folder, { [`apps/${name}/all.yaml`]: settings + workload(name) });
  }
  for (const store of STORES) {
    const pathOf = (name: string): string => (name === "till" ? `tills/${store}` : `apps/${name}`);
    const variables = `postBuild: { substitute: { STORE: ${store} } }`;
    writeFiles(folder, {
      [`clusters/${store}/all.yaml`]: APPLICATIONS.map((name) => kustomization(name, pathOf(name), variables)).join(""),
      [`tills/${store}/kustomization.yaml`]: "resources: [../../apps/till/all.yaml, db.yaml]",
      [`tills/${store}/db.yaml`]: object("Secret", "db", `stringData: { pin: pin-of-${store} }`),
    });
  }
}

async function askWith(path: string): Promise<void> {
  const { fleet, batch, root, hub, secret, site } = readYaml(readFileSync(path, "utf8"), path, joinFile);
  const client = new HttpClient({ url: hub.url, pins: hub.ca ?? null, idleTimeoutMs: PATIENCE_MS });
  const statement = { ...newMachine(), fleet, batch, root: root.digest, site };
  await askToJoin(client, hub.url, statement, secret).finally(() => client.close());
}

test("five commands lead from 200 clusters to their dry runs", { timeout: TIMEOUT_MS }, async () => {
  const undo = new Undo();
  onTestFinished(() => undo.all());
  const [cluster] = (await realClusters(1, undo)) as [Cluster];
  const fleet = await cloneOverSsh(undo, join(import.meta.dirname, "../../../dist"));
  const home = fleet.sshd.folder;
  writeFiles(home, { ".config/sops/age/keys.txt": SOPS_AGE_KEY });
  writeOldRepository(join(home, "gitops"));
  const encryptAll = `for file in gitops/tills/*/db.yaml; do ${ENCRYPT_SECRET} $file; done`;
  await promisify(execFile)("sh", ["-ec", encryptAll], { cwd: home });
  const create = async (path: string, body: object) =>
    expect(await ask(cluster, "POST", path, body, "application/json")).toMatchObject({ status: 201 });
  for (const name of ["skerry-system", "shop"]) await create("/api/v1/namespaces", { metadata: { name } });
  const configMaps = "/api/v1/namespaces/shop/configmaps";
  for (const name of APPLICATIONS)
    await create(configMaps, { metadata: { name }, data: { store: name === EDITED ? "edited" : REAL_STORE } });
  const ofApplications = async () =>
    Promise.all(APPLICATIONS.map((name) => ask(cluster, "GET", `${configMaps}/${name}`)));
  const before = await ofApplications();
  fleet.grant(await fleet.run(`skerry init --hub 127.0.0.1:${await freePort()}`));
  await fleet.start("skerry-hub", fleet.config).line(({ msg }) => msg === "ready", PATIENCE_MS);

  const output = await fleet.run("skerry import ../gitops");
  expect(output).toMatch(/Found 200 clusters.*Imported 10 of 10 applications/s);
  expect(output.match(/the same as with Flux/g)).toHaveLength(APPLICATIONS.length);
  const [first = "", ...others] = output.match(/(?<=^ {2})skerry .*/gm) ?? [];
  expect(others).toHaveLength(3);
  await fleet.run(first);
  startMachine(fleet, cluster, "import", REAL_STORE);
  for (const store of STORES.filter((each) => each !== REAL_STORE))
    await askWith(join(fleet.clone, `joins/import/${store}.yaml`));
  await waitFor(async () => expect(await fleet.run("skerry join ls")).toContain("200 of 200"), SLOWLY);
  for (const line of others) await fleet.run(line);

  for (const name of APPLICATIONS) {
    await waitFor(async () => {
      const status = await fleet.run(`skerry rollout status ${name}`).catch(String);
      expect(status).toContain(`change v1 ConfigMap shop/${name}`);
      expect(status.includes("/data/store"), status).toBe(name === EDITED);
    }, SLOWLY);
  }
  expect(await ofApplications()).toEqual(before);
});
