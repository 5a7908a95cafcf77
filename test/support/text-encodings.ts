/** A text in the forms in which other programs save it. */
export function encodedVariants(text: string): [how: string, bytes: Buffer][] {
  const windows = text.replaceAll('\n', '\r\n');
  const little = Buffer.from(`\ufeff${windows}`, 'utf16le');
  return [
    ['with a byte-order mark', Buffer.from(`\ufeff${text}`)],
    ['with the line ends of Windows', Buffer.from(windows)],
    ['with both', Buffer.from(`\ufeff${windows}`)],
    ['in UTF-16, as PowerShell writes', little],
    ['in UTF-16 the other way round', Buffer.from(little).swap16()],
    ['in UTF-16 without a mark', little.subarray(2)],
  ];
}
