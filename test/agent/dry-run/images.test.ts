import { expect, it } from "vitest";
import { missingDiskSpace, presentImages } from "../../../agent/features/dry-run/images.ts";
import type { KubeObject } from "../../../shared/kubernetes/kube-object.ts";

const digest = (char: string) => `sha256:${char.repeat(64)}`;
const image = (char: string, size?: number) => ({
  ref: `r.example/${char}:1`,
  digest: digest(char),
  ...(size && { size }),
});
const node = (...chars: string[]): KubeObject => ({
  apiVersion: "v1",
  kind: "Node",
  metadata: { name: "n" },
  status: { images: chars.map((char) => ({ names: [`r.example/${char}:1`, `r.example/${char}@${digest(char)}`] })) },
});
const MB = 1_000_000;

it("images are present where every node reports their digest", () => {
  const images = [image("a"), image("b"), image("c")];
  expect([...presentImages(images, [node("a", "b"), node("b", "c")])]).toEqual([digest("b")]);
  expect([...presentImages(images, [])]).toEqual([]);
  expect([...presentImages(images, [{ ...node(), status: { images: [{}, { names: ["a:1"] }] } }])]).toEqual([]);
});

it("images that may have to be pulled need disk space, and some more stays free", () => {
  const images = [image("a", 300 * MB), image("b", 200 * MB), image("a", 300 * MB), image("c")];
  const none = new Set<string>();
  expect(missingDiskSpace(images, none, 600 * MB)).toBe(null);
  expect(missingDiskSpace(images, none, 500 * MB)).toBe(
    "not enough disk space: 500 MB are free, the images need up to 567 MB",
  );
  expect(missingDiskSpace(images, new Set([digest("a")]), 300 * MB)).toBe(null);
  expect(missingDiskSpace(images, none, null)).toBe(null);
  expect(missingDiskSpace([], none, 10 * MB)).not.toBe(null);
});
