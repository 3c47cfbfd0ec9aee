/**
 * A holder runs two programs in the images of an application. `sleep` waits for ever, and `true`
 * exits with 0. They are written in machine code, because they must need no library and fit into a
 * ConfigMap. An emptyDir with a copy of busybox would make `kubectl drain` refuse the Pod.
 */

interface Platform {
  /** The value of `e_machine` in the ELF header. */
  machine: number;
  /** Each instruction is written as its bytes in hexadecimal. */
  sleep: readonly string[];
  true: readonly string[];
}

const PLATFORMS: ReadonlyMap<string, Platform> = new Map(
  Object.entries({
    "linux/amd64": {
      machine: 62,
      sleep: [
        "b822000000", // mov eax, 34 (pause)
        "0f05", // syscall
        "ebf7", // jmp to the start
      ],
      true: [
        "b83c000000", // mov eax, 60 (exit)
        "31ff", // xor edi, edi
        "0f05", // syscall
      ],
    },
    "linux/arm64": {
      machine: 183,
      sleep: [
        "000080d2", // mov x0, 0
        "010080d2", // mov x1, 0
        "020080d2", // mov x2, 0
        "030080d2", // mov x3, 0
        "280980d2", // mov x8, 73 (ppoll: of no file, without a timeout)
        "010000d4", // svc 0
        "faffff17", // b to the start
      ],
      true: [
        "000080d2", // mov x0, 0
        "a80b80d2", // mov x8, 93 (exit)
        "010000d4", // svc 0
      ],
    },
  }),
);

export function hasPrograms(platform: string): boolean {
  return PLATFORMS.has(platform);
}

/** Returns the programs by name, in base64. The result is empty for an unsupported platform. */
export function holderPrograms(platform: string): Record<string, string> {
  const found = PLATFORMS.get(platform);
  if (found === undefined) return {};
  const file = (code: readonly string[]) =>
    elfFile(found.machine, Buffer.from(code.join(""), "hex")).toString("base64");
  return { sleep: file(found.sleep), true: file(found.true) };
}

const ADDRESS = 0x40_0000;
const [HEADER_BYTES, SEGMENT_BYTES] = [64, 56];

/** Builds a static, 64-bit, little-endian executable with the fields of elf(5). */
function elfFile(machine: number, code: Buffer): Buffer {
  const codeAt = HEADER_BYTES + 2 * SEGMENT_BYTES;
  const size = codeAt + code.length;
  const [half, word, long] = [numbersOf(2), numbersOf(4), numbersOf(8)];
  return Buffer.concat([
    Buffer.from("\u007fELF\u0002\u0001\u0001".padEnd(16, "\0"), "latin1"),
    half(2, machine), // ET_EXEC
    word(1), // EV_CURRENT
    long(ADDRESS + codeAt, HEADER_BYTES, 0), // entry, segments, no sections
    word(0), // no flags
    half(HEADER_BYTES, SEGMENT_BYTES, 2, 0, 0, 0),
    word(1, 5), // PT_LOAD of the whole file, to read and execute
    long(0, ADDRESS, ADDRESS, size, size, 0x1_0000),
    word(0x6474_e551, 6), // PT_GNU_STACK, to read and write: SELinux refuses an executable stack
    long(0, 0, 0, 0, 0, 16),
    code,
  ]);
}

function numbersOf(bytes: number): (...values: number[]) => Buffer {
  return (...values) => {
    const buffer = Buffer.alloc(bytes * values.length);
    for (const [index, value] of values.entries()) buffer.writeUIntLE(value, index * bytes, Math.min(bytes, 4));
    return buffer;
  };
}
