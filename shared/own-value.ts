/**
 * Looks up a name that comes from outside the program. `record[name]` would also find inherited
 * properties, and `constructor` is a valid name for a bundle, a site and a label.
 */
export function ownValue<T>(record: Readonly<Record<string, T>> | undefined, name: string): T | undefined {
  return record !== undefined && Object.hasOwn(record, name) ? record[name] : undefined;
}
