import type { Finding } from "../../shared/finding.ts";
import type { LabShop } from "../lab/network/lab.ts";

export const STEPS: readonly string[] = ["DNS", "TCP", "proxy", "TLS", "WebSocket", "hub"];

/** Returns the findings about the connection to the hub. */
export async function doctor(shop: LabShop, env: Record<string, string> = {}): Promise<Finding[]> {
  const findings = JSON.parse((await shop.agent(["doctor", "-o", "json"], env)).out) as Finding[];
  return findings.filter(({ check }) => STEPS.includes(check));
}

/** Returns each step that fails, as `step: message; fix`. */
export async function failures(shop: LabShop, env: Record<string, string> = {}): Promise<string> {
  const failed = (await doctor(shop, env)).filter(({ isOk }) => !isOk);
  return failed.map(({ check, message, fix }) => `${check}: ${message}; ${fix}`).join("\n");
}
