/** Masks the password in a URL, for output and logs. Other texts are returned unchanged. */
export function maskPassword(text: string): string {
  return text
    .replace(/^([a-z]+:\/\/[^/?#:]*:)[^/?#]*@/i, "$1***@")
    .replaceAll(/([?&](?:ssl)?password=)[^&#]*/g, "$1***");
}
