/** These servers run in the WAN, around a hub that the Helm chart has installed. */
import { join } from "node:path";
import { program as postgresProgram } from "../../contract/store/postgres-server.ts";
import { prebuilt } from "../../k8s/prebuilt.ts";
import { CHECKOUT } from "../agent-image.ts";
import type { Machine } from "../machine.ts";
import { eventually } from "../wait.ts";

const TRAEFIK_KINDS = [
  "IngressRoute",
  "IngressRouteTCP",
  "IngressRouteUDP",
  "Middleware",
  "MiddlewareTCP",
  "ServersTransport",
  "ServersTransportTCP",
  "TLSOption",
  "TLSStore",
  "TraefikService",
];

/** Returns the address of an empty repository that Pods can read. Its clone is `shops`. */
export async function startGit(node: Machine): Promise<string> {
  const script = `
    git config --global user.name Ada; git config --global user.email ada@example.com
    git init -q --bare -b main git/shops.git; git clone -q git/shops.git shops
    setsid node ${CHECKOUT}/test/lab/git/main.ts --root git --host 198.18.1.1 --port 21419 >>log/git.log 2>&1 &`;
  await node.inWan("sh", "-ec", script);
  return "http://git.wan.test:21419/shops.git";
}

/** The server at db.wan.test requires TLS and this password. User and database are `skerry`. */
export async function startPostgres(node: Machine, password: string): Promise<void> {
  const script = `
    install -d -o postgres /run/db; install -o postgres -m 600 tls.crt tls.key /run/db
    exec >>log/postgres.log 2>&1; cd /run/db
    run() { setpriv --reuid postgres --regid postgres --clear-groups "$@"; }
    echo ${password} >password
    run ${postgresProgram("initdb")} -D data -U skerry --pwfile password --auth trust -E UTF8 --no-locale -N
    echo 'hostssl all all all scram-sha-256' >>data/pg_hba.conf
    run ${postgresProgram("pg_ctl")} start -D data -t 400 -o '-h 198.18.1.1 -k /run/db -l \
      -c dynamic_shared_memory_type=mmap -c ssl_cert_file=../tls.crt -c ssl_key_file=../tls.key'
    ${postgresProgram("createdb")} -h /run/db -U skerry skerry`;
  await node.inWan("sh", "-ec", script);
}

/** Traefik listens on port 443. It serves its own kinds, and Ingresses of the class `nginx`. */
export async function startTraefik(node: Machine): Promise<void> {
  const nginx = {
    apiVersion: "networking.k8s.io/v1",
    kind: "IngressClass",
    metadata: { name: "nginx" },
    spec: { controller: "k8s.io/ingress-nginx" },
  };
  await node.apply(
    JSON.stringify({ apiVersion: "v1", kind: "List", items: [nginx, ...TRAEFIK_KINDS.map(definitionOf)] }),
  );
  const script = `
    ip route add 10.42.0.0/24 via 198.18.0.2; ip route add 10.42.1.0/24 via 198.18.0.3
    setsid ${join(await prebuilt("traefik"), "traefik")} --global.checkNewVersion=false \
      --entryPoints.websecure.address=198.18.1.1:443 \
      --providers.kubernetesCRD --providers.kubernetesIngressNGINX >>log/traefik.log 2>&1 &`;
  await node.inWan("sh", "-ec", script);
  await eventually(() => node.inWan("curl", "--insecure", "-m", "30", "https://hub.wan.test"));
}

/** Traefik's package lacks its CustomResourceDefinitions, so these have no schema. */
function definitionOf(kind: string): object {
  const plural = `${kind.toLowerCase()}s`;
  const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
  return {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: `${plural}.traefik.io` },
    spec: {
      group: "traefik.io",
      scope: "Namespaced",
      names: { kind, plural },
      versions: [{ name: "v1alpha1", served: true, storage: true, schema }],
    },
  };
}
