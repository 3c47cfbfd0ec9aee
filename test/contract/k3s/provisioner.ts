/** What the tests rely on in the volume provisioner of k3s. The script and the real one must pass. */
import { expect, it } from "vitest";
import type { Machine } from "../../node/machine.ts";
import { REGISTRY } from "../../node/registry.ts";
import { eventually } from "../../node/wait.ts";

export function provisionerContract(node: Machine): void {
  const read = async (path: string) => JSON.parse(await node.api(`/api/v1/${path}`));
  const claimOf = (name: string) => read(`namespaces/default/persistentvolumeclaims/${name}`);
  const addClaim = (name: string, mode: string) =>
    node.apply(`{ apiVersion: v1, kind: PersistentVolumeClaim, metadata: { name: ${name} },
      spec: { accessModes: [${mode}], resources: { requests: { storage: 1Mi } } } }`);
  const start = (name: string, claim: string, script: string) =>
    eventually(() =>
      node.apply(`{ apiVersion: v1, kind: Pod, metadata: { name: ${name} }, spec: { restartPolicy: Never,
        volumes: [{ name: data, persistentVolumeClaim: { claimName: ${claim} } }],
        containers: [{ name: app, image: "${REGISTRY}/base:1", command: [sh, -ec, "${script}"],
          securityContext: { runAsUser: 1000 }, volumeMounts: [{ name: data, mountPath: /data }] }] } }`),
    );
  const succeeds = (name: string) =>
    eventually(async () => expect((await read(`namespaces/default/pods/${name}`)).status.phase).toBe("Succeeded"));

  it("the provisioner gives a claim a folder on the node of its first Pod, but no shared volume", async () => {
    await Promise.all([addClaim("own", "ReadWriteOnce"), addClaim("shared", "ReadWriteMany")]);
    expect((await claimOf("own")).status.phase).toBe("Pending");
    await start("sharer", "shared", "true");
    await start("writer", "own", "echo sold >/data/receipt");
    await succeeds("writer");
    await start("reader", "own", "grep sold /data/receipt");
    await succeeds("reader");
    const { metadata, spec, status } = await claimOf("own");
    expect([spec.volumeName, status.capacity]).toEqual([`pvc-${metadata.uid}`, { storage: "1Mi" }]);
    expect((await read(`persistentvolumes/${spec.volumeName}`)).spec.nodeAffinity.required.nodeSelectorTerms).toEqual([
      { matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: ["box"] }] },
    ]);
    expect((await claimOf("shared")).status.phase).toBe("Pending");
  });
}
