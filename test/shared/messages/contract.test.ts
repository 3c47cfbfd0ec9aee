import { expect, it } from "vitest";
import { assignmentSet } from "../../../shared/contract/messages/assignment.ts";
import { visit } from "../../../shared/contract/messages/drive.ts";
import { eventBatch } from "../../../shared/contract/messages/event.ts";
import { ack, answer, ask, hello, identify, presence } from "../../../shared/contract/messages/protocol.ts";
import { report } from "../../../shared/contract/messages/report.ts";
import { changesSinceRecord, fieldsOf, strictPlaces } from "../../support/schema-growth.ts";

const FROM_SITES = { hello, presence, report, eventBatch, answer, visit };

it("what sites send only gains optional fields, so that a hub can serve older agents", () => {
  expect(changesSinceRecord("from-sites", FROM_SITES)).toEqual([]);
});

it("the messages with which a site is seen never lose or change a field", () => {
  expect(changesSinceRecord("login", { identify, ack })).toEqual([]);
});

it("a hub refuses no field and no code of a later release", () => {
  // The hash of a diff covers all of its fields, and the operator signs a request to join.
  const isMeantToBeStrict = (path: string) => /^(?:answer\/diff|visit\/oneOf 1\/request)/.test(path);
  expect(strictPlaces(FROM_SITES).filter((path) => !isMeantToBeStrict(path))).toEqual([]);
});

it("a site refuses an order with a field that it does not know", () => {
  const objects = Object.entries(fieldsOf({ assignmentSet, ack, ask })).filter(
    ([, { rule }]) => rule["type"] === "object" && !("propertyNames" in rule),
  );
  expect(objects.length).toBeGreaterThan(10);
  expect(objects.filter(([, { rule }]) => rule["additionalProperties"] !== false)).toEqual([]);
});
