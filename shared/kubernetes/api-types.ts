import type { V1Container, V1ObjectMeta, V1PodSpec } from "@kubernetes/client-node";

/**
 * The JSON form of a type of `@kubernetes/client-node`. The library has `Date` for times, and
 * writes a few field names with an underscore, such as `_default`. Import its types only with
 * `import type`, because the library takes some 40 MB of memory when it is loaded.
 *
 * The compiler finds a misspelt field only in an object literal that is checked directly. So a part
 * that comes from a variable, a function or a spread needs its own type or `satisfies`.
 */
export type AsJson<T> = T extends Date
  ? string
  : T extends readonly (infer Item)[]
    ? AsJson<Item>[]
    : T extends object
      ? { [Key in keyof T as Key extends `_${infer Name}` ? Name : Key]: AsJson<T[Key]> }
      : T;

export type Metadata = AsJson<V1ObjectMeta>;
export type PodSpec = AsJson<V1PodSpec>;
export type Container = AsJson<V1Container>;
