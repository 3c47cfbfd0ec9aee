/**
 * Most of what the hub keeps about a site is the same as at the next site: names, digests, versions
 * and counts of zero. Parsed JSON has its own copy of each, which would be most of the hub's heap.
 */

/**
 * Returns a function for a series of freshly parsed JSON values. It replaces each part of a value
 * by the equal part at the same place in the value before, so nobody may change them later.
 */
export function sharingParts(): <T>(value: T) => T {
  let last: unknown;
  return <T>(value: T): T => (last = shared(value, last)) as T;
}

function shared(value: unknown, model: unknown): unknown {
  // Two equal strings can still be two copies.
  if (value === model) return model;
  if (typeof value !== "object" || typeof model !== "object" || value === null || model === null) return value;
  if (Array.isArray(value)) return Array.isArray(model) ? sharedList(value, model) : value;
  return Array.isArray(model) ? value : sharedFields(value as Fields, model as Fields);
}

type Fields = Record<string, unknown>;

function sharedList(list: unknown[], model: readonly unknown[]): unknown {
  let isEqual = list.length === model.length;
  for (let index = 0; index < list.length; index += 1) {
    list[index] = shared(list[index], model[index]);
    isEqual &&= list[index] === model[index];
  }
  return isEqual ? model : list;
}

function sharedFields(fields: Fields, model: Fields): Fields {
  const keys = Object.keys(model);
  let [isEqual, count] = [true, 0];
  for (const key in fields) {
    // The order of keys has a meaning in some rows.
    const isInOrder = keys[count] === key;
    count += 1;
    const other = isInOrder || Object.hasOwn(model, key) ? model[key] : undefined;
    const isSame = shared(fields[key], other) === other;
    if (isSame && typeof other !== "number") fields[key] = other;
    isEqual &&= isSame && isInOrder;
  }
  return isEqual && count === keys.length ? model : fields;
}
