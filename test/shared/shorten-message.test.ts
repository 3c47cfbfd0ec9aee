import { expect, it } from "vitest";
import { shortenMessage } from "../../shared/shorten-message.ts";

const START = "apps/v1 StatefulSet shop/db: these fields of an existing object cannot change: ";
const ADVICE = "; to have the object deleted with its data, list it under `recreate` and `prune.allow` in the bundle";

it.each([160, 200, 300])("keeps the object and the advice in %d characters", (maxLength) => {
  const short = shortenMessage(`${START}${"Forbidden; ".repeat(50)}no${ADVICE}`, maxLength);
  expect([short.length, short.slice(0, 27), short.endsWith(`...${ADVICE}`)]).toEqual([
    maxLength,
    START.slice(0, 27),
    true,
  ]);
});

it("keeps the beginning of a message that does not end with advice", () => {
  const text = `${START}one; ${"two ".repeat(100)}`;
  expect([shortenMessage(text, 200), shortenMessage(START + ADVICE, 200)]).toEqual([
    text.slice(0, 200),
    START + ADVICE,
  ]);
});
