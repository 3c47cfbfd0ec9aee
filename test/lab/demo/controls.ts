import { createServer } from "node:http";
import { exhaustMemory } from "./leak.ts";
import type { Site, Stage } from "./stage.ts";

/** A guide to the running demo, and an HTTP server to cut the links of a site or let tills crash. */
export async function startControls(
  stage: Stage,
  { canCrash }: { canCrash: boolean },
): Promise<{ help: string; stop(): Promise<void> }> {
  const server = createServer((request, response) => {
    if (canCrash && request.method === "POST" && request.url === "/crash") {
      void Promise.all(stage.sites.map(exhaustMemory)).then(
        () => response.end("the tills of all sites were killed for their memory\n"),
        (error: unknown) => response.writeHead(500).end(`${String(error)}\n`),
      );
      return;
    }
    const [, verb, id] = (request.url ?? "").split("/");
    const site = stage.sites.find((other) => other.id === id);
    if (request.method !== "POST" || site === undefined || (verb !== "cut" && verb !== "mend")) {
      response.writeHead(404).end("POST /cut/<site> or /mend/<site>\n");
      return;
    }
    if (verb === "cut") site.cut();
    else site.mend();
    response.end(`${site.id}: links ${verb === "cut" ? "cut" : "mended"}\n`);
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as { port: number };
  return {
    help: guideFor(stage, { cuts: `http://127.0.0.1:${port}`, canCrash }),
    stop: () =>
      new Promise((resolve) => {
        server.closeAllConnections();
        server.close(() => resolve());
      }),
  };
}

function guideFor({ hub, sites }: Stage, { cuts, canCrash }: { cuts: string; canCrash: boolean }): string {
  const [first, second = first] = sites as [Site, ...Site[]];
  const { adminToken, caFile, server } = first.cluster;
  const crash = `
 5. Let the running version begin to crash at all sites. The hub names the cause and the remedy.
      curl -X POST ${cuts}/crash
`;
  return `
Try this, and watch the page at ${hub.url}/

 1. Release a change, and see it move through the waves. Then revert it.
      sed -i 's/good morning/nice to see you/' bundles/pos/manifests/till.yaml
      skerry release pos --watch
      skerry revert pos --reason "only a test"

 2. Cut the network of a site. It goes on without the hub. Then connect it again.
      curl -X POST ${cuts}/cut/${second.id}
      curl -X POST ${cuts}/mend/${second.id}

 3. Edit an object by hand. The site corrects it, and its page shows who did it:
    ${hub.url}/sites/${first.id}
      curl -s -X PATCH -H 'authorization: Bearer ${adminToken}' -H 'content-type: application/merge-patch+json' -d '{"data":{"greeting":"edited by hand"}}' ${caFile === null ? "" : `--cacert ${caFile} `}${server}/api/v1/namespaces/shop/configmaps/till

 4. See who runs which version, and who signed it: ${hub.url}/bundles/pos
${canCrash ? crash : ""}`;
}
