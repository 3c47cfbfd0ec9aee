import { stringifySorted } from "../../../../shared/contract/documents/canonical-json.ts";
import { sha256Hex } from "../../../../shared/crypto/sha256.ts";
import { objectAt } from "../../../../shared/kubernetes/kube-object.ts";
import { splitDocuments } from "../../../build/content/tool-output.ts";
import { formatPlace, type Place } from "../application.ts";
import { finding } from "../findings.ts";
import { GENERATED_HASH, unsealObject } from "./encrypted.ts";
import { parseObjects } from "./files.ts";
import type { OldRepository } from "./repository.ts";

/**
 * Flux decrypts the files of a `secretGenerator` before kustomize hashes them into the Secret's
 * name. The import writes no plaintext to a disk, so it corrects the names in kustomize's output.
 */
export async function withPlaintextHashes(old: OldRepository, output: string, place: Place): Promise<string> {
  const generated = splitDocuments(output).filter((text) => /^ +kind: SecretGenerator$/m.test(text));
  let corrected = output;
  for (const sealed of generated.flatMap((text) => parseObjects(text, formatPlace(place)))) {
    const { name } = sealed.metadata;
    const secret = await unsealObject(old, sealed, place);
    if (secret["stringData"] === undefined || !GENERATED_HASH.test(name)) continue;
    const data = { ...objectAt(secret, "data") };
    for (const [key, standIn] of Object.entries(objectAt(secret, "stringData"))) {
      for (const variable of old.variables.usedIn(standIn)) {
        const value = await old.variables.plaintextOf(variable);
        if (typeof value === "string") data[key] = inBase64(value);
        else
          throw finding(
            variable,
            `the name of a generated Secret depends on this value, and ${value?.message}`,
            String(value?.fix),
          );
      }
    }
    // This is the hash of kustomize's `api/hasher`, which replaces characters that could form
    // words.
    const hash = sha256Hex(stringifySorted({ data, kind: "Secret", name: "", type: secret["type"] ?? "" }));
    const suffix = hash.slice(0, 10).replaceAll(/[013ae]/g, (digit) => "ghkmt".charAt("013ae".indexOf(digit)));
    corrected = corrected.replaceAll(name, name.replace(GENERATED_HASH, `-${suffix}`));
  }
  return corrected;
}

/** Kustomize breaks long values into lines, and the hash covers those line breaks. */
function inBase64(text: string): string {
  const encoded = Buffer.from(text).toString("base64");
  return encoded.length < 70 ? encoded : encoded.replaceAll(/.{1,70}/g, "$&\n");
}
