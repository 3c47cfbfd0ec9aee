/** The objects that one bundle of the site has or will have, by object name. */
export interface BundleOwnership {
  /** The objects of the running version, or null if its content is not available. */
  runs: ReadonlySet<string> | null;
  /** The objects of the version that will start next, or null if there is none on disk. */
  wants: ReadonlySet<string> | null;
  /** This is true if the next version is not on disk yet, so that its objects are unknown. */
  isComing: boolean;
}

export type OwnershipByBundle = ReadonlyMap<string, BundleOwnership>;

/** Returns the bundle that owns this object or will take it over. */
export function owningBundle(name: string, ownership: OwnershipByBundle): string | null {
  for (const [bundle, { runs, wants }] of ownership) {
    if (runs?.has(name) === true || wants?.has(name) === true) return bundle;
  }
  return null;
}

/** Returns a bundle whose next version is not on disk yet. */
export function pendingBundle(ownership: OwnershipByBundle): string | null {
  return [...ownership].find(([, { isComing }]) => isComing)?.[0] ?? null;
}

/**
 * Returns true if the bundle in an object's label still owns the object. A bundle whose content is
 * unknown keeps its objects.
 */
export function isOwnedBy(bundle: string, name: string, ownership: OwnershipByBundle): boolean {
  const owner = ownership.get(bundle);
  return owner === undefined || owner.runs === null || owner.runs.has(name);
}

export interface OwnershipConflict {
  message: string;
  /** This is true if the other bundle will release the object with its next version. */
  isTemporary: boolean;
}

/**
 * Finds the first object that another bundle owns. A permanent conflict takes precedence over a
 * temporary one.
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
