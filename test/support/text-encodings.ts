/** Returns copies of `text` with various encodings and line endings, to simulate files saved by other programs. */
export function encodedVariants(text: string): [how: string, bytes: Buffer][] {
  const windows = text.replaceAll('\n', '\r\n');
  const little = Buffer.from(`\ufeff${windows}`, 'utf16le');
  return [
    ['with a byte-order mark', Buffer.from(`\ufeff${text}`)],
    ['with Windows line endings', Buffer.from(windows)],
    ['with a byte-order mark and Windows line endings', Buffer.from(`\ufeff${windows}`)],
    ['in UTF-16LE, as PowerShell writes it', little],
    ['in UTF-16BE', Buffer.from(little).swap16()],
    ['in UTF-16LE without a byte-order mark', little.subarray(2)],
  ];
}
