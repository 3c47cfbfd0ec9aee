import { Document } from "yaml";

/** Helm and kubectl read YAML 1.1, in which more strings need quotes, such as `yes` and `0644`. */
export function yamlText(value: unknown, edit: (document: Document) => void = () => {}): string {
  const document = new Document(value, { compat: "yaml-1.1", aliasDuplicateObjects: false });
  edit(document);
  return document.toString({ lineWidth: 0 });
}

/** Quotes a name that YAML 1.1 or 1.2 would not read as a string, such as `2048` or `no`. */
export function nameInYaml(name: string): string {
  return yamlText(name).trimEnd();
}
