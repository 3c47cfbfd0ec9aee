import { existsSync } from "node:fs";
import { tmpdir } from "node:os";

/**
 * A place for temporary files that is in memory, where the system has one. Such files survive a
 * killed process, and a database does not wait for the disk at each commit.
 */
export const MEMORY_FOLDER: string = existsSync("/dev/shm") ? "/dev/shm" : tmpdir();
