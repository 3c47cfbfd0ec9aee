/**
 * Starting Git takes longer than most reads. So one command keeps one `git cat-file` for each
 * repository, and remembers the answers that cannot change while it runs.
 */
import { AsyncLocalStorage } from "node:async_hooks";
import { ObjectReader, type StoredObject } from "./object-reader.ts";
import type { GitOptions } from "./run-git.ts";

interface Session {
  readers: Map<string, ObjectReader>;
  answers: Map<string, Promise<unknown>>;
  hasEnded: boolean;
}

const sessions = new AsyncLocalStorage<Session>();

export async function inGitSession<T>(command: () => Promise<T>): Promise<T> {
  const session: Session = { readers: new Map(), answers: new Map(), hasEnded: false };
  try {
    return await sessions.run(session, command);
  } finally {
    session.hasEnded = true;
    await closeReaders(session);
  }
}

/** A name is an id, a ref or `<commit>:<path>`. The result has null for each missing object. */
export async function readObjects(
  folder: string,
  names: readonly string[],
  options?: GitOptions,
): Promise<(StoredObject | null)[]> {
  if (names.length === 0) return [];
  const session = sessions.getStore();
  if (session === undefined || session.hasEnded || options !== undefined) {
    const own = new ObjectReader(folder, options);
    return own.read(names).finally(() => own.close());
  }
  return session.readers.getOrInsertComputed(folder, () => new ObjectReader(folder)).read(names);
}

/** Calls `ask` once per command. The question must name all that the answer depends on. */
export function remembered<T>(question: readonly string[], ask: () => Promise<T>): Promise<T> {
  const answers = sessions.getStore()?.answers;
  const key = question.join("\0");
  const answer = (answers?.get(key) as Promise<T> | undefined) ?? ask();
  answers?.set(key, answer);
  return answer;
}

/**
 * Call this when a shallow clone has been completed, because its commits then have more history.
 */
export async function forgetAnswers(): Promise<void> {
  const session = sessions.getStore();
  if (session === undefined) return;
  session.answers.clear();
  await closeReaders(session);
}

async function closeReaders({ readers }: Session): Promise<void> {
  const open = [...readers.values()];
  readers.clear();
  await Promise.all(open.map((reader) => reader.close()));
}
