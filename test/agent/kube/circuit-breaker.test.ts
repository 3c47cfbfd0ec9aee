import { beforeEach, describe, expect, it } from "vitest";
import { withCircuitBreaker } from "../../../agent/kube/circuit-breaker.ts";
import { type Kube, KubeError, type KubeErrorClass } from "../../../agent/kube/kube.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";
import { FakeClock } from "../../support/clock.ts";
import { configMap } from "../../support/fleet.ts";

const APPLY = { manager: "skerry", force: true, dryRun: false };

let clock: FakeClock;
let requests: string[];
let answer: (object: KubeObject) => KubeError | null;
let kube: Kube;
beforeEach(() => {
  clock = new FakeClock(0);
  requests = [];
  const server = {
    apply: async (object: KubeObject) => {
      requests.push(object.metadata.name);
      await Promise.resolve();
      const error = answer(object);
      if (error !== null) throw error;
      return { object, created: false, warnings: [] };
    },
  } as Partial<Kube> as Kube;
  kube = withCircuitBreaker(server, { clock, random: () => 1 });
});

const refusal = (kubeClass: KubeErrorClass, status: number, retryAfter?: number) => () =>
  new KubeError(kubeClass, "the words", { status, reason: "r", retryAfter });
const apply = (name: string) =>
  kube.apply(configMap(name), APPLY).then(
    () => "applied",
    (error: KubeError) => `${error.errorClass} ${error.message}`,
  );

/** Applies all objects, eight at a time, as the executor does. */
async function pass(names: readonly string[]): Promise<string[]> {
  const queue = [...names];
  const results: string[] = [];
  const worker = async () => {
    for (let name = queue.shift(); name !== undefined; name = queue.shift()) results.push(await apply(name));
  };
  await Promise.all(Array.from({ length: 8 }, worker));
  return results;
}

/** Far more objects than requests that run in parallel. */
const BUNDLE = Array.from({ length: 50 }, (_, n) => `o${n}`);

it("a broken APIService pauses only the requests for its own API group", async () => {
  answer = ({ kind }) => (kind === "Till" ? refusal("server", 503)() : null);
  const till = { ...configMap("till"), apiVersion: "shop.example.com/v1", kind: "Till" };
  for (const _ of BUNDLE) await kube.apply(till, APPLY).catch(() => {});
  expect(requests).toHaveLength(8);
  expect(new Set(await pass(BUNDLE))).toEqual(new Set(["applied"]));
});

describe("an API server that does not answer", () => {
  it.each([
    ["throttled", 429],
    ["server", 503],
    ["unreachable", 0],
  ] as const)("%s gets fewer and fewer requests, and each object fails with its error", async (kubeClass, status) => {
    answer = refusal(kubeClass, status);
    for (let second = 0; second < 600; second += 1) {
      const results = await pass(BUNDLE);
      expect(new Set(results)).toEqual(new Set([`${kubeClass} the words`]));
      clock.advance(1_000);
    }
    // The requests that run in parallel, then one after 1, 2, 4, 8, 16 and every 30 s.
    expect(requests.length).toBeLessThan(16 + 5 + 20);
    expect(requests.length).toBeGreaterThan(20);
  });

  it("gets all requests again as soon as one is answered", async () => {
    answer = refusal("server", 503);
    await pass(BUNDLE);
    clock.advance(1_000);
    answer = () => null;
    expect(await apply("first")).toBe("applied");
    expect(new Set(await pass(BUNDLE))).toEqual(new Set(["applied"]));
  });

  it("gets no request before its Retry-After", async () => {
    answer = refusal("throttled", 429, 20);
    await pass(BUNDLE);
    const burst = requests.length;
    clock.advance(19_999);
    await pass(BUNDLE);
    expect(requests).toHaveLength(burst);
    clock.advance(1);
    await pass(BUNDLE);
    expect(requests).toHaveLength(burst + 1);
  });

  it("is tested by one request at a time", async () => {
    answer = refusal("unreachable", 0);
    await pass(BUNDLE);
    const burst = requests.length;
    clock.advance(1_000);
    await Promise.all(["a", "b", "c"].map(apply));
    expect(requests.slice(burst)).toEqual(["a"]);
  });
});

describe("a failure of one object", () => {
  it("stops no other object: a webhook that is down, a manifest that is refused", async () => {
    for (const [kubeClass, status] of [
      ["wait", 500],
      ["manifest", 500],
      ["forbidden", 403],
    ] as const) {
      requests = [];
      answer = refusal(kubeClass, status);
      await pass(BUNDLE);
      expect(requests).toHaveLength(BUNDLE.length);
    }
  });

  it("stops no other object where only the API server of one group is down", async () => {
    answer = (object) => (Number(object.metadata.name.slice(1)) % 5 === 0 ? null : refusal("server", 503)());
    const results = await pass(BUNDLE);
    expect(results.filter((each) => each === "applied").length).toBe(BUNDLE.length / 5);
  });
});
