import { expect, test } from "vitest";
import { readManifests } from "../../../cli/build/content/manifests.ts";
import { dropNullFields } from "../../../cli/build/content/null-fields.ts";

const DEFINITION = `apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: ovens.example.com }
spec:
  group: example.com
  names: { kind: Oven }
  versions:
    - name: v1
      schema:
        openAPIV3Schema:
          properties:
            spec:
              properties:
                tuning: { type: object }
                owner: { type: string, nullable: true }
                trays: { type: array, items: { properties: { heat: { type: integer } } } }
                values: { type: object, additionalProperties: { type: string } }
                free: { type: object, x-kubernetes-preserve-unknown-fields: true }
`;
const OVEN = `apiVersion: example.com/v1
kind: Oven
metadata: { name: oven }
spec:
  tuning:
  owner: null
  trays: [{ heat: ~ }]
  values: { a: null }
  free: { a: null }
`;

function specOf(text: string): unknown {
  const [file] = dropNullFields(readManifests([{ path: "a.yaml", text }]).files);
  expect(JSON.parse(Buffer.from(file?.bytes ?? []).toString())).toEqual(file?.object);
  return file?.object["spec"];
}

test("without a definition, a custom resource keeps null only in the values of a chart", () => {
  expect(specOf(OVEN)).toEqual({ trays: [{}], values: { a: null }, free: {} });
});

test("with a definition, it keeps null where the definition accepts it", () => {
  expect(specOf(`${OVEN}---\n${DEFINITION}`)).toEqual({ owner: null, trays: [{}], values: {}, free: { a: null } });
});

test("a kind of Kubernetes stays as it is", () => {
  expect(specOf("apiVersion: v1\nkind: Service\nmetadata: { name: a }\nspec: { selector: null }")).toEqual({
    selector: null,
  });
});
