import { AppError } from "../shared/errors.ts";

/** Returns the same error with other details. Anything but an `AppError` is returned unchanged. */
export function withDetails<T>(error: T, changes: { message?: string; where?: string; fix?: string }): T | AppError {
  if (!(error instanceof AppError)) return error;
  const { message = error.message, ...details } = changes;
  return new AppError(error.code, message, { where: error.where, fix: error.fix, ...details, cause: error });
}
