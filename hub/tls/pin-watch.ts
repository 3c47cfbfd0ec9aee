import { type RootDocument, webAddressOf } from "../../shared/contract/documents/root.ts";
import { checkHub } from "../../shared/http/check-server.ts";
import { connectorOf } from "../../shared/http/connect.ts";
import { certificatesIn } from "../../shared/http/pinned-certificate.ts";
import { checkPins, type PinCheck, type TlsAddress } from "./pin-check.ts";

/** Finds out whether sites accept the certificate that they see at the hub's address. */
export class PinWatch {
  /** This is null until the first check has a result. */
  result: PinCheck | null = null;
  readonly #address: TlsAddress;
  #isChecking = false;

  constructor(address: TlsAddress) {
    this.#address = address;
  }

  /**
   * An Ingress or a load balancer can have the certificate that the root pins, and the hub's
   * configuration does not show that. So the hub connects like a site before it reports a fault.
   */
  async check(certificate: string, root: RootDocument): Promise<void> {
    if (this.#isChecking) return;
    this.#isChecking = true;
    try {
      const found = checkPins(certificatesIn(certificate), this.#address, root);
      const isProxied = found.kind === "refused" && (await Promise.all(found.hubs.map(answers))).includes(true);
      this.result = isProxied ? { kind: "proxied" } : found;
    } finally {
      this.#isChecking = false;
    }
  }
}

async function answers(hub: RootDocument["hubs"][number]): Promise<boolean> {
  const request = { url: webAddressOf(hub) ?? "", pins: hub.ca, path: "/livez", answer: "ok" };
  const findings = await checkHub(request, connectorOf(process.env)).catch(() => []);
  return findings.some(({ check, isOk }) => check === "hub" && isOk);
}
