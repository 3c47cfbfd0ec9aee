/**
 * Follows "Import a fleet" in docs/start/import.md with the built programs and real API servers.
 */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import {
  ENCRYPT_SECRET,
  kustomization,
  object,
  SOPS_AGE_KEY,
  useImportTools,
  writeFiles,
} from "../../cli/import/old-fleet.ts";
import { ask } from "../../lab/demo/cluster.ts";
import { realClusters } from "../../lab/demo/clusters.ts";
import { Undo } from "../../lab/demo/undo.ts";
import { cloneOverSsh, SLOWLY, startMachine } from "../../lab/git/ssh-fleet.ts";
import { NEEDS_SSHD } from "../../lab/git/sshd.ts";
import { freePort } from "../../support/free-port.ts";
import { blockOf } from "../../support/page-blocks.ts";
import { PATIENCE_MS, waitFor } from "../../support/wait.ts";

useImportTools();

test("after the printed commands, each store has its own values and applications", NEEDS_SSHD, async () => {
  const undo = new Undo();
  onTestFinished(() => undo.all());
  const clusters = await realClusters(2, undo);
  const fleet = await cloneOverSsh(undo, join(import.meta.dirname, "../../../dist"));
  const home = fleet.sshd.folder;
  const sh = (script: string) => promisify(execFile)("sh", ["-ec", script], { cwd: home });
  writeFiles(home, {
    ".config/sops/age/keys.txt": SOPS_AGE_KEY,
    "gitops/pos/base/all.yaml": object("ConfigMap", "till", 'data: { store: "${STORE}" }'),
    "gitops/signage/all.yaml": object("ConfigMap", "screen", "data: { text: hello }"),
    "gitops/clusters/store-2/signage.yaml": kustomization("signage", "signage"),
  });
  for (const store of ["store-1", "store-2"]) {
    writeFiles(join(home, "gitops"), {
      [`clusters/${store}/pos.yaml`]: kustomization(
        "pos",
        `pos/${store}`,
        `postBuild: { substitute: { STORE: ${store} } }`,
      ),
      [`pos/${store}/kustomization.yaml`]: "resources: [../base/all.yaml, db.yaml]",
      [`pos/${store}/db.yaml`]: object("Secret", "db", `stringData: { pin: pin-of-${store} }`),
    });
    await sh(`${ENCRYPT_SECRET} gitops/pos/${store}/db.yaml`);
  }
  fleet.grant(await fleet.run(`skerry init --hub 127.0.0.1:${await freePort()}`));
  await sh(`sed -i 's/poll: 10s/poll: 2s/' ${fleet.config}`);
  await fleet.start("skerry-hub", fleet.config).line(({ msg }) => msg === "ready", PATIENCE_MS);

  const output = await fleet.run("skerry import ../gitops");
  expect(output).toBe(blockOf("start/import.md", "Found 2 clusters"));
  expect((await sh(`cat ${fleet.clone}/.skerry/import.d/sites.csv`)).stdout).toBe(blockOf("start/import.md", "site,"));
  // The test waits neither for the night nor for the first site.
  await sh(`sed -i 's/^waves: auto/waves: []/' ${fleet.clone}/rollouts/*.yaml`);
  const [create = "", ...others] = output.match(/(?<=^ {2})skerry .*/gm) ?? [];
  await waitFor(() => fleet.run(create), SLOWLY);
  for (const [index, cluster] of clusters.entries()) {
    for (const name of ["skerry-system", "shop"])
      await ask(cluster, "POST", "/api/v1/namespaces", { metadata: { name } }, "application/json");
    startMachine(fleet, cluster, "import", `store-${index + 1}`);
  }
  await waitFor(async () => expect(await fleet.run("skerry join ls")).toContain("2 of 2"), SLOWLY);
  for (const line of others) await fleet.run(line);

  await waitFor(async () => {
    const found = clusters.flatMap((cluster) =>
      ["configmaps/till", "secrets/db", "configmaps/screen"].map((path) =>
        ask(cluster, "GET", `/api/v1/namespaces/shop/${path}`),
      ),
    );
    expect((await Promise.all(found)).map(({ body }) => body)).toMatchObject([
      { data: { store: "store-1" } },
      { data: { pin: btoa("pin-of-store-1") } },
      { reason: "NotFound" },
      { data: { store: "store-2" } },
      { data: { pin: btoa("pin-of-store-2") } },
      { data: { text: "hello" } },
    ]);
  }, SLOWLY);
});
