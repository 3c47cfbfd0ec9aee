/** Names the admission webhook or policy that has kept a request from succeeding. */
export type AdmissionRefusal =
  | { by: "webhook"; name: string; answer: "denied" | "none" }
  | { by: "policy"; name: string; answer: "denied"; binding: string };

const REFUSAL =
  /failed calling webhook "([^"]+)"|admission webhook "([^"]+)" denied|[Pp]olicy '([^']+)' with binding '([^']+)' denied/;

/** `message` comes from the API server, or from a controller's Event that quotes the server. */
export function admissionRefusalIn(message: string): AdmissionRefusal | undefined {
  const [, silent, denying, policy, binding = ""] = REFUSAL.exec(message) ?? [];
  if (silent !== undefined) return { by: "webhook", name: silent, answer: "none" };
  if (denying !== undefined) return { by: "webhook", name: denying, answer: "denied" };
  return policy === undefined ? undefined : { by: "policy", name: policy, answer: "denied", binding };
}
