/** Builds the packets of the MariaDB wire protocol. */

type Part = Buffer | string | readonly number[];
export const join = (...parts: Part[]): Buffer => Buffer.concat(parts.map((part) => Buffer.from(part as string)));
export const int = (value: number, width: number): Buffer =>
  Buffer.from(Uint32Array.of(value).buffer).subarray(0, width);
export const packet = (sequence: number, ...parts: Part[]): Buffer =>
  join(int(join(...parts).length, 3), [sequence], ...parts);
export const response = (...payloads: Buffer[]): Buffer =>
  join(...payloads.map((payload, i) => packet(i + 1, payload)));

export function encoded(text: string): Buffer {
  const length = Buffer.byteLength(text);
  return join(length < 251 ? [length] : join([0xfc], int(length, 2)), text);
}

export const [compress, ssl] = [0x20, 0x800];
export const greeting = (threadId: number, offered = 0xfffe): Buffer =>
  packet(
    0,
    [10],
    '11.8\0',
    int(threadId, 4),
    Buffer.alloc(9),
    int(offered, 2),
    [8, 2, 0, 0xff, 1],
    Buffer.alloc(7),
    int(0x1d, 4),
  );
export const loginFields = (flags: number, extended = 0): Buffer =>
  join(int(0x8208 | flags, 4), Buffer.alloc(24), int(extended, 4));
export const login = (flags: number, extended = 0): Buffer =>
  packet(1, loginFields(flags, extended), 'ann\0', encoded('secret'), 'lab\0');
export const ok = (affectedRows = 0, status = 2): Buffer => join([0, affectedRows, 0], int(status, 2), [0, 0]);
