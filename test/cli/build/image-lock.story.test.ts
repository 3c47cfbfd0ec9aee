import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { parseImageReference, RegistryClient } from "../../../cli/build/images/registry-client.ts";
import { sha256Hex } from "../../../shared/crypto/sha256.ts";
import { BUNDLE_YAML, type FleetFixture, fleetFixture, TILL_YAML } from "../fleet-fixture.ts";
import { type FakeRegistry, startFakeRegistry } from "./fake-registry.ts";

const digest = (byte: string) => `sha256:${byte.repeat(32)}`;
const LOCK = "bundles/pos/lock.yaml";

let fleet: FleetFixture;
let registry: FakeRegistry;
beforeEach(async () => {
  fleet = await fleetFixture();
  registry = await startFakeRegistry();
  registry.tags.set("shop/till:1.4.2", digest("c1")).set("shop/side:1", digest("c2"));
  await fleet.write("bundles/pos/manifests/till.yaml", till(`${registry.host}/shop/till:1.4.2`));
});
afterEach(async () => {
  await registry.stop();
  await fleet.remove();
});

const till = (image: string) => TILL_YAML.replace(/image: .*/, `image: "${image}"`);
const lock = () => fleet.skerry("bundle", "lock", "bundles/pos");
const build = () => fleet.skerry("bundle", "build", "bundles/pos");
const built = async (file: string) => JSON.parse(await readFile(join(fleet.folder, ".skerry/pos/1.4.2", file), "utf8"));

describe("bundle lock", () => {
  test("writes digests to lock.yaml, and the build uses them without a registry", async () => {
    const image = `${registry.host}/shop/till:1.4.2`;
    expect(await lock()).toEqual({ code: 0, out: [`${image}: (none) -> ${digest("c1")}`], err: [] });
    expect(await readFile(join(fleet.folder, LOCK), "utf8")).toBe(
      `# Written by \`skerry bundle lock\`: the digests that a build puts in place of tags. Commit it.\nkind: BundleLock/v1\nimages:\n  "${image}": ${digest("c1")}\n`,
    );
    expect(registry.asked.map((line) => line.split("?")[0])).toEqual([
      "HEAD /v2/shop/till/manifests/1.4.2",
      "GET /token",
      "HEAD /v2/shop/till/manifests/1.4.2",
      `GET /v2/shop/till/manifests/${digest("c1")}`,
      "GET /token",
      `GET /v2/shop/till/manifests/${digest("c1")}`,
    ]);
    fleet.commit("locked");
    registry.asked.length = 0;
    expect((await build()).err).toEqual([]);
    expect(registry.asked).toEqual([]);
    expect((await built("bundle.json")).images).toEqual([{ ref: image, digest: digest("c1") }]);
    const { spec } = await built("files/00-deployment-till.json");
    expect(spec.template.spec.containers[0].image).toBe(`${image}@${digest("c1")}`);
  });

  test("pins the image of a known custom kind, which a build names until then", async () => {
    await lock();
    const image = `${registry.host}/shop/side:1`;
    await fleet.write(
      "bundles/pos/manifests/db.yaml",
      `apiVersion: postgresql.cnpg.io/v1\nkind: Cluster\nmetadata: { name: db, namespace: shop }\nspec: { imageName: "${image}" }\n`,
    );
    expect(await fleet.skerry("bundle", "check", "bundles/pos")).toMatchObject({
      code: 0,
      err: [expect.stringMatching(/^warning: \S+db\.yaml:4 .*side:1 is not pinned .*run `skerry bundle lock`$/)],
    });
    await lock();
    fleet.commit("locked");
    expect((await build()).err).toEqual([]);
    expect((await built("files/00-cluster-db.json")).spec).toEqual({ imageName: `${image}@${digest("c2")}` });
    expect((await built("bundle.json")).images).toContainEqual({ ref: image, digest: digest("c2") });
  });

  test("prints changed, new and removed images", async () => {
    await lock();
    fleet.commit("locked");
    expect((await lock()).out).toEqual(["no digest changed"]);
    registry.tags.set("shop/till:1.4.2", digest("d1"));
    const { host } = registry;
    await fleet.write(
      "bundles/pos/manifests/till.yaml",
      till(`${host}/shop/till:1.4.2`) + podOf(`${host}/shop/side:1`),
    );
    expect((await lock()).out).toEqual([
      `${host}/shop/side:1: (none) -> ${digest("c2")}`,
      `${host}/shop/till:1.4.2: ${digest("c1")} -> ${digest("d1")}`,
    ]);
    await fleet.write("bundles/pos/manifests/till.yaml", TILL_YAML);
    expect((await lock()).out).toEqual([
      `${host}/shop/side:1: ${digest("c2")} -> (none)`,
      `${host}/shop/till:1.4.2: ${digest("d1")} -> (none)`,
    ]);
    expect(await readFile(join(fleet.folder, LOCK), "utf8")).toMatch(/^images: \{\}\n$/m);
  });

  test("includes the images in patches", async () => {
    const { host } = registry;
    const target = "apiVersion: apps/v1\nkind: Deployment\nmetadata: { name: till, namespace: shop }\n";
    await fleet.write(
      "bundles/pos/north.yaml",
      `${target}spec: { template: { spec: { containers: [{ name: till, image: "${host}/shop/side:1" }] } } }\n---\n${target}patch: [{ op: replace, path: /spec/template/spec/containers/0/image, value: "${host}/shop/side:1" }, { op: add, path: /spec/template/spec/containers/-, value: { name: b, image: "${host}/shop/side:1" } }, { op: add, path: /spec/template/spec/initContainers, value: [{ name: c, image: "${host}/shop/side:1" }] }]\n`,
    );
    await fleet.write(
      "bundles/pos/bundle.yaml",
      `${BUNDLE_YAML}overlays: [{ sites: { region: north }, patch: north.yaml }]\n`,
    );
    await lock();
    fleet.commit("locked");
    expect((await build()).err).toEqual([]);
    const wanted = `${host}/shop/side:1@${digest("c2")}`;
    expect((await built("files/north.yaml/00-deployment-till.json")).spec.template.spec.containers[0].image).toBe(
      wanted,
    );
    const { patch } = await built("files/north.yaml/01-deployment-till.json");
    expect(patch.map(({ value }: { value: unknown }) => value)).toEqual([
      wanted,
      { name: "b", image: wanted },
      [{ name: "c", image: wanted }],
    ]);
    expect((await built("bundle.json")).images).toHaveLength(2);
  });

  test("names every image that cannot be resolved, and writes nothing", async () => {
    const { host } = registry;
    const two = till(`${host}/shop/none:9`) + podOf("${REGISTRY}/shop/till:1");
    await fleet.write("bundles/pos/manifests/till.yaml", two);
    const { code, err } = await lock();
    expect(code).toBe(1);
    expect(err[0]).toMatch(/^not-found: .*shop\/none:9 \(HTTP 404\) \(bundles\/pos\/manifests\/till\.yaml:14 /);
    expect(err[1]).toMatch(/\$\{REGISTRY\}\/shop\/till:1 is not the name of an image .*till\.yaml:24 /);
    await expect(readFile(join(fleet.folder, LOCK))).rejects.toThrow("ENOENT");
  });

  test.each(["before", "after"])(
    "killed %s the write leaves the whole file or none, and can be repeated",
    async (place) => {
      const script = join(import.meta.dirname, "../killed.ts");
      const child = spawn(process.execPath, [script, "lock.write", place, "bundle", "lock", "bundles/pos"], {
        cwd: fleet.folder,
      });
      expect(await once(child, "exit")).toEqual([null, "SIGKILL"]);
      expect((await lock()).out).toEqual(
        place === "after" ? ["no digest changed"] : [`${registry.host}/shop/till:1.4.2: (none) -> ${digest("c1")}`],
      );
    },
  );
});

describe("bundle build with a lock", () => {
  test("refuses images that the lock does not have", async () => {
    await fleet.write("bundles/pos/manifests/till.yaml", till("busybox") + podOf("nginx:1.27"));
    fleet.commit("loose");
    const { err } = await build();
    const why = "has no digest, and bundles/pos/lock.yaml does not have it";
    const image = "/spec/template/spec/containers/0/image";
    expect(err.map((line) => line.split("; ")[0])).toEqual([
      `image: image busybox ${why} (bundles/pos/manifests/till.yaml:14 apps/v1 Deployment shop/till ${image})`,
      `image: image nginx:1.27 ${why} (bundles/pos/manifests/till.yaml:24 v1 Pod shop/side /spec/containers/0/image)`,
    ]);
  });

  test("ignores an unused line, and refuses an invalid file", async () => {
    await fleet.write("bundles/pos/manifests/till.yaml", TILL_YAML);
    await fleet.write(LOCK, `kind: BundleLock/v1\nimages:\n  busybox: ${digest("c1")}\n`);
    fleet.commit("old line");
    expect((await build()).err).toEqual([]);
    await fleet.write(LOCK, "kind: BundleLock/v1\nimages: { busybox: latest }\n");
    fleet.commit("no digest");
    expect((await build()).err[0]).toMatch(/^schema: .*\(bundles\/pos\/lock\.yaml:2 \/images\/busybox\)/);
  });
});

async function resolve(image: string, env: Record<string, string> = {}): Promise<string> {
  const registries = new RegistryClient(env);
  return await registries.resolveDigest(image).finally(() => registries.close());
}

describe("a registry", () => {
  const resolveTill = () => resolve(`${registry.host}/shop/till:1.4.2`);

  test("without a digest header: the manifest is hashed", async () => {
    registry.instead = (request, response) => {
      response.end(request.method === "GET" ? "a manifest" : "");
      return true;
    };
    expect(await resolveTill()).toBe(`sha256:${sha256Hex(Buffer.from("a manifest"))}`);
  });

  test("without a digest header, and with an error page instead of a manifest: unreachable", async () => {
    registry.instead = (request, response) => {
      response.writeHead(request.method === "GET" ? 503 : 200);
      response.end("try again later");
      return true;
    };
    await expect(resolveTill()).rejects.toMatchObject({ code: "unreachable" });
  });

  test.each([
    [
      "an endless manifest",
      "too-large",
      (_: unknown, response: { write(text: string): boolean; on(event: string, run: () => void): void }) => {
        const flood = () => {
          while (response.write("x".repeat(65_536)));
        };
        response.on("drain", flood);
        flood();
      },
    ],
  ])("that sends %s: %s", async (_, code, send) => {
    registry.instead = (request, response) => {
      if (request.method === "HEAD") response.end();
      else send(request, response);
      return true;
    };
    await expect(resolveTill()).rejects.toMatchObject({ code });
  });

  test.each([
    ["fails", "unreachable", 503, {}],
    ["requires a login", "not-found", 401, { "www-authenticate": "Basic realm=x" }],
    ["has another kind of digest", "malformed", 200, { "docker-content-digest": "sha512:00" }],
  ])("that %s: %s", async (_, code, status, headers) => {
    registry.instead = (_request, response) => {
      response.writeHead(status, headers);
      response.end();
      return true;
    };
    await expect(resolveTill()).rejects.toMatchObject({ code });
  });

  test("that names a token server without TLS: unreachable", async () => {
    const other = await startFakeRegistry();
    // Its port on 127.0.0.1, written so that the client does not take it for an address of this
    // machine.
    const realm = `http://[::ffff:127.0.0.1]:${other.host.split(":")[1]}/token`;
    registry.instead = (_request, response) => {
      response.writeHead(401, { "www-authenticate": `Bearer realm="${realm}"` }).end();
      return true;
    };
    await expect(resolveTill()).rejects.toMatchObject({
      code: "unreachable",
      message: expect.stringContaining("without TLS"),
    });
    expect(other.asked).toEqual([]);
    await other.stop();
  });

  test("that redirects: at most five times", async () => {
    const other = await startFakeRegistry();
    other.tags.set("near/till:1.4.2", digest("e1"));
    registry.instead = (_, response) => {
      response.writeHead(307, { location: `http://${other.host}/v2/near/till/manifests/1.4.2` }).end();
      return true;
    };
    expect(await resolveTill()).toBe(digest("e1"));
    await other.stop();
    registry.instead = (request, response) => {
      response.writeHead(302, { location: request.url }).end();
      return true;
    };
    await expect(resolveTill()).rejects.toMatchObject({
      code: "unreachable",
      message: expect.stringContaining("5 times"),
    });
  });

  test("that does not run: unreachable", async () => {
    const { host } = registry;
    await registry.stop();
    await expect(resolve(`${host}/shop/till:1`)).rejects.toMatchObject({
      code: "unreachable",
      where: `http://${host}/v2/shop/till/manifests/1`,
    });
    registry = await startFakeRegistry();
  });
});

test.each([
  ["busybox", "registry-1.docker.io", "library/busybox", "latest"],
  ["docker.io/grafana/loki:3", "registry-1.docker.io", "grafana/loki", "3"],
  ["grafana/loki", "registry-1.docker.io", "grafana/loki", "latest"],
  ["ghcr.io/a/b/c:v1", "ghcr.io", "a/b/c", "v1"],
  ["localhost:5000/a", "localhost:5000", "a", "latest"],
  ["localhost/a:1", "localhost", "a", "1"],
])("%s gets the defaults of the container runtimes", (image, host, repository, tag) => {
  expect(parseImageReference(image)).toEqual({ host, repository, tag });
});

test.each(["", "A/b", "a b", "a/../b", "x:y:z", "${X}/a:1", "host.example/a?b"])("%j is not an image", (image) => {
  expect(parseImageReference(image)).toBeNull();
});

function podOf(image: string): string {
  return `---\napiVersion: v1\nkind: Pod\nmetadata: { name: side, namespace: shop }\nspec: { containers: [{ name: side, image: "${image}" }] }\n`;
}
