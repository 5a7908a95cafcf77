/** Splits a client's stream into commands. Arguments have one character per byte (latin1), because keys are binary. */
export function readRequests(onCommand: (args: string[]) => void): (bytes: Buffer) => void {
  let buffered = '';
  let count = 0;
  let args: string[] = [];
  return (bytes) => {
    buffered += bytes.toString('latin1');
    for (;;) {
      // Match an array header or a bulk string header. Any other line is an inline command and is skipped.
      const [header, type, size] = /^(?:([*$])(\d+)\r|[^\n]*)\n/.exec(buffered) ?? [];
      if (!header) return;
      const end = header.length + (type === '$' ? Number(size) + 2 : 0);
      if (buffered.length < end) return;
      if (type === '*') [count, args] = [Number(size), []];
      if (type === '$' && args.push(buffered.slice(header.length, end - 2)) === count) onCommand(args);
      buffered = buffered.slice(end);
    }
  };
}
