/** Puts each rollout behind those that it follows by `after`. A circle is cut at its entry. */
export function inOrderOfAfter<T extends { name: string }>(
  rollouts: readonly T[],
  after: (rollout: T) => readonly string[],
): T[] {
  const unsorted = new Map(rollouts.map((each) => [each.name, each]));
  const withEarlier = (name: string): T[] => {
    const found = unsorted.get(name);
    unsorted.delete(name);
    return found ? [...after(found).flatMap(withEarlier), found] : [];
  };
  return rollouts.flatMap(({ name }) => withEarlier(name));
}
