import { Option } from "commander";
import { dataFormat, OUTPUT_FORMATS, type OutputFormat } from "./formats.ts";

export interface OutputOption {
  output?: OutputFormat;
}

export function outputOption(): Option {
  return new Option("-o, --output <format>", "output format; wide cuts no text").choices(OUTPUT_FORMATS);
}

/** Returns true if the output is for a program, and false if it is for a person. */
export function wantsData(output: OutputFormat | undefined): boolean {
  return output !== undefined && output !== "wide";
}

/** Prints the answer of an agent or hub command: `data` for a program, or `lines` for a person. */
export async function printAnswer({ output }: OutputOption, data: object, lines: () => string[]): Promise<void> {
  const printed = wantsData(output) ? (await dataFormat(output)).data(data) : lines();
  process.stdout.write(printed.map((line) => `${line}\n`).join(""));
}
