import { expect, test } from "vitest";
import { findsImage } from "../../shared/image-search.ts";

const DIGEST = `sha256:${"ab".repeat(32)}`;

test.each([
  ["registry.example.com/till:1.2.0", "registry.example.com/till:1.2.0", true],
  ["registry.example.com/till", "registry.example.com/till:1.2.0", true],
  ["till:1.2.0", "registry.example.com/shop/till:1.2.0", true],
  ["till:1.2", "registry.example.com/till:1.2.0", false],
  ["till:1.2.0", "registry.example.com/till", false],
  ["till", "registry.example.com/still:1.2.0", false],
  ["till", "registry.example.com/till/printer:1.2.0", false],
  ["other.example.com/till", "registry.example.com/till:1.2.0", false],
  ["localhost:5000/till", "localhost:5000/till:1.2.0", true],
  ["localhost:5001/till", "localhost:5000/till:1.2.0", false],
  ["docker.io/library/nginx:1.27", "nginx:1.27", true],
  ["docker.io/nginx", "nginx:1.27", true],
  ["nginx", "docker.io/library/nginx:1.27", true],
  [`till@${DIGEST}`, "registry.example.com/till:1.2.0", true],
  ["till@sha256:cd", "registry.example.com/till:1.2.0", false],
])("%s finds %s: %s", (search, image, isFound) => {
  expect(findsImage(search, `${image}@${DIGEST}`)).toBe(isFound);
});
