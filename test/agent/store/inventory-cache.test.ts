import { expect, onTestFinished, test } from "vitest";
import { openSnapshots } from "../../../agent/store/snapshot.ts";
import type { AgentStore, InventoryRow } from "../../../agent/store/store.ts";
import { temporaryFile } from "../../support/temporary-file.ts";
import { storeOnDisk } from "./full-disk.ts";

function row(name: string, uid: string): InventoryRow {
  const object = { apiVersion: "v1", kind: "ConfigMap", namespace: "shop", name };
  return { object, uid, desired: "a", fields: "b", live: "c", state: "applied" };
}

const [OLD, NEW] = [row("till", "old"), row("till", "new")];

function storeWithCachedRow(): { store: AgentStore; file: string; disk: { isFull: boolean } } {
  const [file, disk] = [temporaryFile("agent.db"), { isFull: false }];
  const store = storeOnDisk(file, disk);
  onTestFinished(() => store.close());
  store.saveInventory("pos", [OLD]);
  expect(store.inventory("pos")).toEqual([OLD]);
  return { store, file, disk };
}

test("an inventory is read again only after it has changed", () => {
  const { store } = storeWithCachedRow();
  const rows = store.inventory("pos");
  store.nextReportNumber();
  store.saveInventory("other", [NEW]);
  expect(store.inventory("pos")).toBe(rows);
  store.saveInventory("pos", [NEW]);
  expect(store.inventory("pos")).toEqual([NEW]);
  store.deleteFromInventory("pos", [NEW.object]);
  expect(store.inventory("pos")).toEqual([]);
});

test("the rows of a failed transaction are forgotten", () => {
  const { store } = storeWithCachedRow();
  const work = (): void => {
    store.transaction("inner", () => store.saveInventory("pos", [NEW]));
    expect(store.inventory("pos")).toEqual([NEW]);
    throw new Error("interrupted");
  };
  expect(() => store.transaction("outer", work)).toThrow("interrupted");
  expect(store.inventory("pos")).toEqual([OLD]);
});

test("the state that a failover writes through another connection is seen at once", () => {
  const { store, file } = storeWithCachedRow();
  const snapshots = openSnapshots(file);
  onTestFinished(() => snapshots.close());
  snapshots.replace({});
  expect(store.inventory("pos")).toEqual([]);
});

test("on a full disk, the inventory has the accepted changes and not the refused ones", () => {
  const { store, disk } = storeWithCachedRow();
  disk.isFull = true;
  store.saveInventory("pos", [NEW]);
  expect(store.inventory("pos")).toEqual([NEW]);
  expect(() => store.saveInventory("pos", [OLD, row("other", "refused")])).toThrow("the disk is full");
  expect(store.inventory("pos")).toEqual([NEW]);
  disk.isFull = false;
  store.retryDisk();
  expect(store.inventory("pos")).toEqual([NEW]);
});
