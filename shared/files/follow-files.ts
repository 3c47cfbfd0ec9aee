import { readLimitedFile } from "./file-size.ts";

/**
 * A password, token or certificate. It is either a fixed text, or a function that returns the
 * current content of its file.
 */
export type Credential = string | (() => string);

export function currentValue(credential: Credential): string {
  return typeof credential === "string" ? credential : credential();
}

/**
 * Calls `open` once immediately, and again whenever the result is requested after a file has
 * changed. The files are the values in `settings` whose keys end with `File`. Only the first call
 * throws. Later, the last result is kept while a file is missing or invalid, which happens briefly
 * when the file is replaced.
 */
export function followFiles<T>(settings: object, open: () => T, close: (old: T) => void = () => {}): () => T {
  const files = Object.entries(settings).flatMap(([key, file]) =>
    key.endsWith("File") && typeof file === "string" ? [file] : [],
  );
  let content = contentOf(files);
  let opened = open();
  return () => {
    const found = contentOf(files);
    if (found === content) return opened;
    const old = opened;
    try {
      opened = open();
    } catch {
      return old;
    }
    content = found;
    close(old);
    return opened;
  };
}

/** Works like `followFiles`, for the text that `read` returns from a single file. */
export function followFile(textFile: string, read: (file: string) => string): () => string {
  return followFiles({ textFile }, () => read(textFile));
}

function contentOf(files: readonly string[]): string | null {
  try {
    return files.map((file) => readLimitedFile(file).toString("base64")).join();
  } catch {
    return null;
  }
}
