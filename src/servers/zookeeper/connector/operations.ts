/** Decodes ZooKeeper request and response bodies. Source: zookeeper.jute, ZooDefs and CreateMode in ZooKeeper 3.9. */
import type { FieldReader } from '../../instrumentation/wire/field-reader.ts';
import { modeFlags } from './protocol.ts';

/** Longer node data is truncated to this many bytes. */
const maxText = 64 * 1024;

export const text = (fields: FieldReader): string => fields.counted()?.toString('utf8', 0, maxText) ?? '';
const watch = (fields: FieldReader): string[] => (fields.int(1) === 0 ? [] : ['watch']);
const version = (fields: FieldReader): number[] => [fields.int()].filter((wanted) => wanted >= 0);
const nothing = (): null => null;

function dataAndMode(fields: FieldReader): string[] {
  const data = text(fields);
  // The ACL is not reported, because it can contain password digests.
  fields.list(4, () => [fields.int(), fields.counted(), fields.counted()]);
  const flags = fields.int();
  // Report container nodes and TTL nodes as persistent, because they outlive the session that created them.
  return [data, Object.entries(modeFlags).find(([, known]) => known === flags)?.[0] ?? 'persistent'];
}

function stat(fields: FieldReader): unknown {
  const czxid = String(fields.long());
  fields.skip(24);
  const dataVersion = fields.int();
  fields.skip(8);
  const ephemeralOwner = `0x${fields.long().toString(16)}`;
  fields.skip(16);
  return { czxid, version: dataVersion, ephemeralOwner };
}

/** Returns a reader that decodes one value and then skips the next field. */
function followedBy<T>(
  read: (fields: FieldReader) => T,
  discard: (fields: FieldReader) => unknown,
): (fields: FieldReader) => T {
  return (fields) => {
    const value = read(fields);
    discard(fields);
    return value;
  };
}

export interface Operation {
  /** The operation's name in lab histories. */
  readonly name: string;
  /** Reads the arguments after the path. */
  args(fields: FieldReader): unknown[];
  result(fields: FieldReader): unknown;
}

const createWithStat: Operation = { name: 'create', args: dataAndMode, result: followedBy(text, stat) };
const children: Operation = { name: 'children', args: watch, result: (fields) => fields.list(4, () => text(fields)) };

/** Decoders for single-path operations, keyed by opcode. */
export const operations: Readonly<Record<number, Operation>> = {
  1: { name: 'create', args: dataAndMode, result: text },
  2: { name: 'delete', args: version, result: nothing },
  3: { name: 'exists', args: watch, result: stat },
  4: { name: 'get', args: watch, result: text },
  5: { name: 'set', args: (fields) => [text(fields), ...version(fields)], result: stat },
  8: children,
  9: { name: 'sync', args: () => [], result: nothing },
  12: children,
  13: { name: 'check', args: version, result: nothing },
  15: createWithStat,
  19: createWithStat,
  21: { ...createWithStat, args: followedBy(dataAndMode, (fields) => fields.long()) },
  106: { name: 'addWatch', args: () => ['watch'], result: nothing },
};
