import { once } from "node:events";
import { request } from "node:http";
import { expect, test } from "vitest";
import type { AuditEntry } from "../../../shared/audit/entry.ts";
import { quiet } from "../../support/quiet-log.ts";
import { ScriptedHub } from "./hub.ts";
import { serveApi } from "./serve.ts";

const TOKEN = "a-long-random-word";
const sha256 = "0".repeat(64);
const path = `images/blobs/sha256/${sha256}`;

test("an upload that is cut logs no error, and a deletion is in the audit log", async () => {
  const [errors, rows]: [string[], AuditEntry[]] = [[], []];
  const { url } = await serveApi(new ScriptedHub(), {
    token: TOKEN,
    log: { ...quiet, error: (_fields, message) => void errors.push(message) },
    audit: async (entry) => void rows.push(entry),
  });
  const headers = { authorization: `Bearer ${TOKEN}` };
  const upload = request(`${url}/api/v1/images?${new URLSearchParams({ path, sha256, size: "9", offset: "0" })}`, {
    method: "POST",
    headers: { ...headers, "content-length": 9, expect: "100-continue" },
  }).on("error", () => {});
  await once(upload, "continue");
  const remove = () => fetch(`${url}/api/v1/images?path=${path}`, { method: "DELETE", headers });
  // After this answer, the hub waits for the body of the upload.
  await remove();
  upload.destroy();
  await remove();
  expect(errors).toEqual([]);
  expect(rows[0]).toMatchObject({ action: "delete-image", target: `file ${path}`, by: "shared-token" });
});
