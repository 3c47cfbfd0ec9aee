/** The objects that one bundle of the site has or will have, by object name. */
export interface BundleOwnership {
  /** Objects of the running version; null where its content is not available. */
  runs: ReadonlySet<string> | null;
  /** Objects of the version that will start next; null where there is none on disk. */
  wants: ReadonlySet<string> | null;
  /** The next version is not on disk yet, so its objects are unknown. */
  isComing: boolean;
}

export type OwnershipByBundle = ReadonlyMap<string, BundleOwnership>;

/** The bundle that has this object or will take it over. */
export function owningBundle(name: string, ownership: OwnershipByBundle): string | null {
  for (const [bundle, { runs, wants }] of ownership) {
    if (runs?.has(name) === true || wants?.has(name) === true) return bundle;
  }
  return null;
}

/** A bundle with an unknown next version. */
export function pendingBundle(ownership: OwnershipByBundle): string | null {
  return [...ownership].find(([, { isComing }]) => isComing)?.[0] ?? null;
}

/**
 * Whether the bundle that an object is labelled with still has it. A bundle without known content
 * keeps its objects.
 */
export function isOwnedBy(bundle: string, name: string, ownership: OwnershipByBundle): boolean {
  const owner = ownership.get(bundle);
  return owner === undefined || owner.runs === null || owner.runs.has(name);
}

export interface OwnershipConflict {
  message: string;
  /** The other bundle will release the object with its next version. */
  isTemporary: boolean;
}

/**
 * The first object that another bundle has. A permanent conflict is returned before a temporary
 * one.
 */
export function findOwnershipConflict(
  names: ReadonlySet<string>,
  bundle: string,
  ownership: OwnershipByBundle,
): OwnershipConflict | null {
  let temporary: OwnershipConflict | null = null;
  for (const [owner, { runs, wants }] of ownership) {
    for (const name of names) {
      if (runs?.has(name) !== true) continue;
      if (wants === null || wants.has(name))
        return { message: `${name} belongs to bundle ${owner}, so ${bundle} cannot have it`, isTemporary: false };
      temporary ??= { message: `${name} belongs to bundle ${owner} until its update has started`, isTemporary: true };
    }
  }
  return temporary;
}

export function without<T>(bundle: string, all: ReadonlyMap<string, T>): ReadonlyMap<string, T> {
  return new Map([...all].filter(([other]) => other !== bundle));
}
