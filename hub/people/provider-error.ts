import { AuthorizationResponseError, ClientError, ResponseBodyError } from "openid-client";
import { AppError } from "../../shared/errors.ts";

const AGAIN = "sign in again";

/** Converts a failure during a sign-in to an error for the person who signs in. */
export function providerError(error: unknown, issuer: string): AppError {
  if (error instanceof AppError && error.code === "sender") return error;
  const known = findAppError(error);
  if (known !== null) {
    const message = `the identity provider cannot be reached: ${known.message}`;
    return new AppError("unreachable", message, { where: issuer, cause: error, fix: known.fix ?? "try again later" });
  }
  if (error instanceof AuthorizationResponseError) {
    const description = error.error_description ?? error.error;
    if (error.error === "invalid_scope") {
      return new AppError("config", `the identity provider refuses a scope of the hub: ${description.slice(0, 200)}`, {
        cause: error,
        fix: "ask an administrator to list the allowed ones in `login.provider.scopes`, such as [profile, email]",
      });
    }
    return new AppError("sender", `the identity provider refuses: ${description.slice(0, 200)}`, {
      cause: error,
      fix: AGAIN,
    });
  }
  if (error instanceof ResponseBodyError) {
    if (error.error === "invalid_grant") {
      const message = "the identity provider does not accept this sign-in any more: it was used before, or is too old";
      return new AppError("sender", message, { cause: error, fix: AGAIN });
    }
    const description = `${error.error} ${error.error_description ?? ""}`.trim().slice(0, 200);
    const fix = "check `login.provider` in the hub's configuration: the client, its secret, and `scopes`";
    return new AppError("config", `the identity provider refuses the hub: ${description}`, {
      where: issuer,
      cause: error,
      fix,
    });
  }
  if (error instanceof ClientError && error.code === "OAUTH_JWT_TIMESTAMP_CHECK_FAILED") {
    const message = "the clocks of the hub and the identity provider differ, so the sign-in is not valid now";
    return new AppError("future", message, { where: issuer, cause: error, fix: "synchronize the clock of the hub" });
  }
  if (error instanceof ClientError && /state/.test(causeOf(error))) {
    const message = "this answer of the identity provider belongs to another sign-in";
    return new AppError("sender", message, { cause: error, fix: AGAIN });
  }
  const message = `the identity provider's answer cannot be used: ${causeOf(error)}`;
  return new AppError("malformed", message, { where: issuer, cause: error, fix: "check `login.provider.issuer`" });
}

/** `code` is an error code from RFC 6749, section 5.2. */
export function isRefusedAs(error: unknown, code: string): error is ResponseBodyError {
  return error instanceof ResponseBodyError && error.error === code;
}

export function isAccessDenied(error: unknown): boolean {
  return error instanceof ClientError && error.cause instanceof Response && [401, 403].includes(error.cause.status);
}

function findAppError(error: unknown): AppError | null {
  if (error instanceof AppError) return error;
  return error instanceof Error && error.cause !== undefined ? findAppError(error.cause) : null;
}

function causeOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return error.cause instanceof Error ? error.cause.message : error.message;
}
