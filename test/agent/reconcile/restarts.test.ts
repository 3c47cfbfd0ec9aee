import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { ageEncrypt } from "../../../shared/crypto/age-file.ts";
import { type Json, type KubeObject, refOf } from "../../../shared/kubernetes/kube-object.ts";
import { readYamlAsKubectl } from "../../../shared/yaml/yaml-documents.ts";
import { at } from "../../contract/kube/objects.ts";
import { configMap } from "../../support/fleet.ts";
import { box } from "../../support/secrets.ts";
import { ALL_OF_CONFIG, reader } from "../drift/restarts.ts";
import { placed } from "../drift/site.ts";
import { deployment, labSite, siteOn } from "./lab-site.ts";
import { killedOnItsWay, mortal } from "./mortal.ts";

type Site = Awaited<ReturnType<typeof labSite>>;

const TILL = placed(reader("till", ALL_OF_CONFIG), "shop");
const config = (mode: string): KubeObject => configMap("config", { mode });
const templateIn = async ({ kube }: Pick<Site, "kube">): Promise<string> =>
  JSON.stringify(at((await kube.get(refOf(TILL))) ?? {}, "spec", "template"));

async function commit(site: Omit<Site, "lab">, ...version: Parameters<Site["assign"]>): Promise<string> {
  site.assign(...version);
  await site.until("committed", () => site.state() === `committed 1.${version[0] - 1}.0`);
  return await templateIn(site);
}

/** For each new Pod template of the till: the value that its Pods read. */
function valuesAtRestarts(site: Site): (Json | undefined)[] {
  const values: (Json | undefined)[] = [];
  const apply = site.kube.apply.bind(site.kube);
  site.kube.apply = async (object, options) => {
    if (object.metadata.name !== "till") return await apply(object, options);
    const [before, data] = [await templateIn(site), await site.data("config")];
    const answer = await apply(object, options);
    if (JSON.stringify(at(answer.object, "spec", "template")) !== before) values.push(at(data, "mode"));
    return answer;
  };
  return values;
}

it("Pods restart for a value of the hub, and again in the rollback", async () => {
  const site = await labSite();
  const variables = { MODE: { default: "a", enum: ["a", "b"], settable: "hub" as const } };
  await commit(site, 1, [config("${MODE}"), TILL], { variables });
  const values = valuesAtRestarts(site);
  site.assign(1, [config("${MODE}"), TILL], { variables }, { values: { MODE: "b" } });
  await site.until("committed", () => site.hold()?.committed?.given["MODE"] === "b");
  site.assign(2, [config("bad"), TILL, deployment("broken", "stuck")]);
  await site.until("restarted", () => values.length === 2);
  site.skip(61_000);
  await site.until("reverted", () => site.state() === "reverted 1.0.0");
  expect(values).toEqual(["b", "bad", "b"]);
});

it("a workload of an early phase restarts after its configuration has changed", async () => {
  const site = await labSite();
  const phases = [{ name: "first", objects: { kind: "Deployment" } }];
  await commit(site, 1, [config("a"), TILL], { phases });
  const values = valuesAtRestarts(site);
  await commit(site, 2, [config("b"), TILL], { phases });
  expect(values).toEqual(["b"]);
});

it("a kill at any point loses no restart, and adds none", async () => {
  const life = mortal();
  const site = await labSite(life.journal);
  await commit(site, 1, [config("1"), TILL]);
  const values = valuesAtRestarts(site);
  const expected: string[] = [];
  for (let seq = 2, diedAt = "?"; diedAt !== ""; seq += 1) {
    site.assign(seq, [config(`${seq}`), TILL]);
    diedAt = await killedOnItsWay(site, life, seq - 2, `committed 1.${seq - 1}.0`);
    expected.push(`${seq}`);
    expect(values, diedAt).toEqual(expected);
  }
  expect(expected.length).toBeGreaterThan(15);
});

it("an agent that has lost its disk restarts nothing", async () => {
  const site = await labSite();
  await commit(site, 1, [config("a"), TILL]);
  const template = await commit(site, 2, [config("b"), TILL]);
  expect(await commit(await siteOn(site.kube), 2, [config("b"), TILL])).toBe(template);
});

it("a SOPS file restarts Pods for another value, but not for the same value encrypted again", async () => {
  const golden = (name: string) => readFileSync(new URL(`../../golden/sops/${name}`, import.meta.url), "utf8");
  const encrypted = (name: string) =>
    readYamlAsKubectl(golden(`${name}.sops.yaml`), name).documents[0]?.value as KubeObject;
  const site = await labSite();
  const groups = { north: ageEncrypt(Buffer.from(golden("north.key")), box.recipient) };
  site.record({ number: 2, box: box.recipient, groups });
  const till = placed(reader("till", { envFrom: [{ secretRef: { name: "db" } }] }), "shop");
  const plain = { apiVersion: "v1", kind: "Secret", metadata: { name: "db", namespace: "shop" }, data: { a: "YQ==" } };
  const listed = { secrets: ["0-db.json"] };
  const first = await commit(site, 1, [plain, till], {}, { record: 2 });
  const second = await commit(site, 2, [encrypted("one-group"), till], listed, { record: 2 });
  expect(second).not.toBe(first);
  expect(await commit(site, 3, [encrypted("two-groups"), till], listed, { record: 2 })).toBe(second);
});
