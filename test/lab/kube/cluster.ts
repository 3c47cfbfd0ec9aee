import { randomBytes } from "node:crypto";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { Catalog, kindNamed } from "./catalog.ts";
import { type ContainerFailures, containerFailures } from "./crashes.ts";
import { Faults } from "./faults.ts";
import { runGarbageCollector } from "./garbage.ts";
import { labServer } from "./http.ts";
import { runJobs } from "./jobs.ts";
import { runKubelet } from "./kubelet.ts";
import { Loop } from "./loop.ts";
import { type NodeFailures, nodeFailures } from "./nodes.ts";
import type { Forbid } from "./rbac.ts";
import { Resources } from "./resources.ts";
import { runDeployments } from "./rollout.ts";
import { runSets } from "./sets.ts";
import { Store } from "./store.ts";
import { runTenancy } from "./tenancy.ts";
import { Watches } from "./watch.ts";

export interface LabOptions {
  /** Default 0: any free port. Always on 127.0.0.1. */
  port?: number;
  /** The token of user `skerry`. Default: random. */
  token?: string;
  /** Further users by token. */
  users?: Record<string, string>;
  forbid?: readonly Forbid[];
  /** Time until a pod is ready, done or failed, ms. Default 50. */
  podDelayMs?: number;
  /** The pods of agents are run by `test/k8s/agent-pods.ts`. Default: they are ready like others. */
  hasRealAgents?: boolean;
  /** Milliseconds until a definition's kinds are served. Default 20. */
  establishMs?: number;
  /** Milliseconds between bookmarks. Default a minute. */
  bookmarkMs?: number;
  /**
   * Accepts `sendInitialEvents`, as releases with WatchList do. Only agents of 0.1.0 need it.
   * Default: refuses it, because the product must work on the others.
   */
  hasWatchList?: boolean;
  /** Stores Nodes and ResourceQuotas as they are sent. An agent needs both to keep images. */
  hasNodes?: boolean;
  /** The number of changes that a watch can resume. Default 10000. */
  history?: number;
  now?: () => Date;
}

/** Requests by verb (`get`, `list`, `watch`, `patch` ... and `discovery`), with refused ones. */
export interface LabState {
  requests: Record<string, number>;
  openWatches: number;
  resourceVersion: string;
}

export interface LabCluster {
  /** `http://127.0.0.1:NNNN` */
  server: string;
  token: string;
  faults: Faults;
  node: NodeFailures;
  containers: ContainerFailures;
  /** The datastore, for tests that judge its writes or make it lose some. */
  store: Store;
  /** Can be changed while the server runs. */
  forbid: Forbid[];
  state(): LabState;
  /** Ends all watches without an error. */
  closeWatches(): void;
  /** Answers 410 to all resourceVersions so far. */
  forgetHistory(): void;
  stop(): Promise<void>;
}

export async function startLabCluster(options: LabOptions = {}): Promise<LabCluster> {
  const now = options.now ?? (() => new Date());
  const store = new Store(options.history ?? 10_000);
  const catalog = new Catalog();
  if (options.hasNodes === true) {
    defineCoreKind(catalog, "Node", "Cluster");
    defineCoreKind(catalog, "ResourceQuota", "Namespaced");
  }
  const resources = new Resources(store, catalog, now);
  const watches = new Watches(store, {
    bookmarkMs: options.bookmarkMs ?? 60_000,
    hasWatchList: options.hasWatchList ?? false,
  });
  const faults = new Faults(() => watches.silence());
  const forbid = [...(options.forbid ?? [])];
  const requests: Record<string, number> = {};
  const token = options.token ?? randomBytes(16).toString("hex");
  const users = new Map([...Object.entries(options.users ?? {}), [token, "skerry"]]);

  const loop = new Loop(resources);
  runKubelet(loop, resources, { delay: options.podDelayMs ?? 50, hasRealAgents: options.hasRealAgents ?? false });
  runDeployments(loop, resources);
  runSets(loop, resources);
  runJobs(loop, resources);
  runTenancy(loop, resources, {
    establish: options.establishMs ?? 20,
    onDefined: (resource) => watches.close(resource),
  });
  const stopCollector = runGarbageCollector(resources);
  for (const name of ["default", "kube-system"]) {
    const namespace = { apiVersion: "v1", kind: "Namespace", metadata: { name } };
    resources.create(kindNamed("namespaces"), "", namespace, {
      manager: "kube-apiserver",
      subresource: "",
      dryRun: false,
    });
  }

  const state = (): LabState => ({
    requests: { ...requests },
    openWatches: watches.size,
    resourceVersion: String(store.revision),
  });
  const closeWatches = (): void => watches.close();
  const forgetHistory = (): void => store.forget();
  const served = (verb: string): void => {
    requests[verb] = (requests[verb] ?? 0) + 1;
  };
  const isSilent = (): boolean => faults.current().silentWatches;
  const containers = containerFailures(resources);
  const server = labServer(
    { resources, catalog, watches, forbid, isSilent, served },
    { faults, containers, state: () => ({ ...state() }), closeWatches, forgetHistory },
    users,
  );
  server.listen(options.port ?? 0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  return {
    server: `http://127.0.0.1:${port}`,
    token,
    faults,
    node: nodeFailures(resources),
    containers,
    store,
    forbid,
    state,
    closeWatches,
    forgetHistory,
    stop: async () => {
      loop.stop();
      stopCollector();
      watches.close();
      const closed = once(server, "close");
      server.close();
      server.closeAllConnections();
      await closed;
    },
  };
}

function defineCoreKind(catalog: Catalog, kind: string, scope: "Cluster" | "Namespaced"): void {
  const plural = `${kind.toLowerCase()}s`;
  const schema = { openAPIV3Schema: { "x-kubernetes-preserve-unknown-fields": true } };
  catalog.define({
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: plural },
    spec: { group: "", scope, names: { kind, plural }, versions: [{ name: "v1", served: true, schema }] },
  });
}
