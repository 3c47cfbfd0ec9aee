import { readdirSync, readFileSync } from "node:fs";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { ageEncrypt } from "../../shared/crypto/age-file.ts";
import type { KubeObject } from "../../shared/kubernetes/kube-object.ts";
import { readYamlAsKubectl } from "../../shared/yaml/yaml-documents.ts";
import { configMap, signedBundle, signedSite } from "../support/fleet.ts";
import { box } from "../support/secrets.ts";
import { waitFor } from "../support/wait.ts";
import { type AttackedSite, attackedSite } from "./site.ts";

/**
 * A proxy before the API server answers writes with the recorded errors of Kubernetes 1.36, and
 * quotes the whole request in each answer. Secret values and environment variables of the request
 * must not reach log, disk, pages or hub.
 */

const golden = (path: string) => readFileSync(new URL(`../golden/${path}`, import.meta.url), "utf8");
const ANSWERS = JSON.parse(golden("kube-errors/1.36.3.json")) as Record<
  string,
  { status: number; contentType: string; retryAfter?: number; body: string }
>;
const SEALED = readYamlAsKubectl(golden("sops/mac-only-encrypted.sops.yaml"), "db").documents[0]?.value as KubeObject;
const b64 = (text: string) => Buffer.from(text).toString("base64");

/** Values in the encrypted Secret (`mac-only-encrypted`) and in environment variables. */
const IN_SECRET = ["hunter2", "postgres://till:hunter2@db/till"];
const IN_ENV = ["marker-of-a-job", "marker-of-a-deployment"];
const formsOf = (texts: readonly string[]) => texts.flatMap((text) => [text, b64(text).replace(/=+$/, "")]);
const SEALED_FORMS = formsOf(IN_SECRET);
const PLAIN_FORMS = formsOf(IN_ENV);
const GROUPS = { north: ageEncrypt(Buffer.from(golden("sops/north.key")), box.recipient) };

/**
 * So many errors are tried with one start of the agent, which logs at most twenty failures one by
 * one.
 */
const BATCH = 10;
const IMAGE = `registry.example/till:1@sha256:${"1".repeat(64)}`;

function workload(index: number): KubeObject {
  const env = IN_ENV.map((value, at) => ({ name: `TOKEN_${at}`, value }));
  const name = `till-${index}`;
  const spec = { containers: [{ name: "main", image: IMAGE, env }] };
  if (index % 2 === 0) {
    const jobTemplate = { spec: { template: { spec: { ...spec, restartPolicy: "Never" } } } };
    const metadata = { name, namespace: "shop" };
    return { apiVersion: "batch/v1", kind: "CronJob", metadata, spec: { schedule: "0 3 * * *", jobTemplate } };
  }
  const template = { metadata: { labels: { app: name } }, spec };
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name, namespace: "shop" },
    spec: { replicas: 0, selector: { matchLabels: { app: name } }, template },
  };
}

/** The MAC covers encrypted values only, so the name can change. */
const secret = (index: number): KubeObject => ({ ...SEALED, metadata: { name: `db-${index}`, namespace: "shop" } });

function version(seq: number) {
  const indexes = Array.from({ length: BATCH }, (_, index) => index);
  const objects = [...indexes.map(secret), ...indexes.map(workload), configMap("till", { greeting: `v${seq}` })];
  const secrets = indexes.map((index) => `${index}-db-${index}.json`);
  const images = [{ ref: "registry.example/till:1", digest: `sha256:${"1".repeat(64)}` }];
  return signedBundle({ seq, secrets, images, health: { holdFor: "0", deadline: "10m" } }, objects);
}

/** Forwards requests, but answers the write of object `<name>-<n>` with error `n`. */
async function startProxy(target: string) {
  let answers: readonly (typeof ANSWERS)[string][] = [];
  const answered = new Set<string>();
  const server = createServer((incoming, outgoing) => {
    const chunks: Buffer[] = [];
    incoming.on("data", (chunk: Buffer) => chunks.push(chunk));
    incoming.on("end", () => {
      const body = Buffer.concat(chunks);
      const [name, index] = /\/namespaces\/shop\/\w+\/\w+-(\d+)\?/.exec(incoming.url ?? "") ?? [];
      const answer = incoming.method === "PATCH" && index !== undefined ? answers[Number(index)] : undefined;
      if (answer !== undefined && name !== undefined) {
        answered.add(name);
        const quoted = JSON.stringify(JSON.stringify(body.toString()).slice(1, -1)).slice(1, -1);
        const text = answer.body.replaceAll("hunter2", quoted).replace('"message":"', `"message":"${quoted} `);
        outgoing.writeHead(answer.status, { "content-type": answer.contentType, warning: `299 - "${IN_ENV[0]}"` });
        outgoing.end(answer.contentType.startsWith("text/plain") ? `${text} ${body.toString()}` : text);
        return;
      }
      const { method, headers, url = "/" } = incoming;
      const call = request(new URL(url, target), { method, headers }, (response) => {
        outgoing.writeHead(response.statusCode ?? 502, response.headers);
        response.pipe(outgoing);
        response.on("error", () => outgoing.destroy());
      });
      call.on("error", () => outgoing.destroy());
      outgoing.on("close", () => call.destroy());
      call.end(body);
    });
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    set: (next: typeof answers) => {
      answers = next;
      answered.clear();
    },
    answered,
  };
}

/** All output of a site outside of its cluster: log, messages, pages and files. */
async function outputOf(site: AttackedSite): Promise<[string, string][]> {
  const files = readdirSync(site.dataDir, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const { reports, batches, events } = site.hub;
  const pages = await Promise.all(
    ["/status.json", "/metrics"].map(async (path): Promise<[string, string]> => [path, await page(site, path)]),
  );
  pages.push(["the site page", await sitePage(site)]);
  return [
    ["the log", site.logged.join("\n")],
    ["messages to the hub", JSON.stringify({ reports, batches, events })],
    ...pages,
    ...files.map((entry): [string, string] => {
      return [`disk: ${entry.name}`, readFileSync(join(entry.parentPath, entry.name)).toString("latin1")];
    }),
  ];
}

function page({ dataDir }: AttackedSite, path: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const socketPath = join(dataDir, "local", "agent.sock");
    const call = request({ socketPath, path }, async (response) => resolve((await response.toArray()).join("")));
    call.on("error", reject);
    call.end();
  });
}

async function sitePage({ logged }: AttackedSite): Promise<string> {
  const ports = logged.flatMap((line) =>
    /serving the site status/.test(line) ? [/"port":(\d+)/.exec(line)?.[1]] : [],
  );
  return await (await fetch(`http://127.0.0.1:${ports.findLast((port) => port !== undefined)}`)).text();
}

/** The places with a secret value. Environment variables are on disk, in the signed bundle. */
async function leaksOf(site: AttackedSite): Promise<string[]> {
  const output = await outputOf(site);
  return output.flatMap(([place, text]) => {
    const forms = place.startsWith("disk: ") ? SEALED_FORMS : [...SEALED_FORMS, ...PLAIN_FORMS];
    return forms.filter((form) => text.includes(form)).map((form) => `${place}: ${form}`);
  });
}

it("passes on no value of a Secret or environment that an error of the API server quotes", async () => {
  const proxies: Awaited<ReturnType<typeof startProxy>>[] = [];
  const site = await attackedSite({
    before: async (server) => {
      proxies.push(await startProxy(server));
      return proxies[0]?.url ?? "";
    },
  });
  const [proxy] = proxies;
  if (proxy === undefined) throw new Error("the site has no proxy");
  site.owner.record(signedSite({ number: 2, box: box.recipient, groups: GROUPS }));
  const all = Object.values(ANSWERS);
  proxy.set(all.slice(0, BATCH));
  site.owner.publish(version(1));
  await site.assign(version(1), { record: 2 });
  for (let from = 0; from < all.length; from += BATCH) {
    const answers = all.slice(from, from + BATCH);
    proxy.set(answers);
    // A new agent does not wait before it applies a failed object again.
    if (from > 0) {
      await site.stop();
      await site.start();
    }
    await waitFor(() => expect(proxy.answered.size).toBeGreaterThanOrEqual(2 * answers.length));
    await waitFor(async () => expect(await page(site, "/metrics")).not.toBe(""));
  }
  expect(await leaksOf(site)).toEqual([]);
  // The search covers the right places: they have the failures.
  expect(await sitePage(site)).toContain("pos");
  const log = site.logged.join("\n");
  expect(log).toContain("apply failed");
  expect(log).toContain("db-1");
});
