/** Documentation sections that are generated from schemas, source code and fixtures. `npm run golden` writes them. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as v from 'valibot';
import { faultKinds, faults, targetKinds } from '../../src/common/faults/faults.ts';
import * as history from '../../src/common/protocol/history.ts';
import { runSummary } from '../../src/common/protocol/run-summary.ts';
import type { Text } from '../../src/common/text/text.ts';
import { judge, labFile, scene, stepOptions } from '../../src/course/workspace-labs/schema.ts';
import { root } from '../setup/project-paths.ts';
import { cliReference } from './cli-reference.ts';
import { table } from './generated-sections.ts';
import { code } from './markdown.ts';
import { patternReference } from './pattern-reference.ts';
import { serviceFileReference } from './service-file-reference.ts';
import { settingsReference } from './settings-reference.ts';

/** The properties of a valibot schema that this module reads. */
interface Schema extends v.GenericSchema {
  readonly entries?: Readonly<Record<string, Schema>>;
  readonly wrapped?: Schema;
  readonly item?: Schema;
  readonly value?: Schema;
}

const fieldsOf = ({ entries = {} }: Schema): [string, Schema][] => Object.entries(entries);

function typeOf(schema: Schema): string {
  const { type, expects, wrapped, item, value, entries } = schema;
  if (wrapped) return `${typeOf(wrapped)}${type === 'optional' ? ', optional' : ' or null'}`;
  if (item) return `list of ${typeOf(item)}`;
  if (value) return `map of name to ${typeOf(value)}`;
  if (entries) return code(`{${Object.keys(entries).join(', ')}}`);
  if (type === 'picklist' || type === 'literal') return (expects.match(/[^()| ]+/g) ?? []).map(code).join(', ');
  return { custom: 'any', lazy: 'object', variant: 'object' }[type] ?? type;
}

const source = ['history.ts', 'run-summary.ts']
  .map((file) => readFileSync(join(root, 'src/common/protocol', file), 'utf8'))
  .join('');

/**
 * Builds a field table for the named history schema. Each field's doc comment becomes its description. Fields
 * that are common to all events are omitted.
 */
function declared(name: string, schema: Schema): string {
  const [body = ''] = new RegExp(`const ${name} = .*?^}`, 'ms').exec(source) ?? [];
  const rows = fieldsOf(schema).flatMap(([field, type]) => {
    const found = new RegExp(`^(?:  /\\*\\*((?:[^*]|\\*(?!/))*)\\*/\n)?  ${field}:`, 'm').exec(body);
    return found && field !== 'type'
      ? [[code(field), typeOf(type), (found[1] ?? '').replace(/\s*\n \s*\*? ?/g, ' ').trim()]]
      : [];
  });
  return table(['Field', 'Type', 'Description'], rows);
}

const aboutOf = (schema: Schema): string => (v.getMetadata(schema) as { about?: Text }).about?.en ?? '';

/** Builds a table of the fields of a `lab.json` object, with the descriptions that the editor shows. */
function described(schema: Schema): string {
  const own = fieldsOf(schema).filter(([field]) => field !== '$schema');
  return table(
    ['Field', 'Type', 'Description'],
    own.map(([field, type]) => [code(field), typeOf(type), aboutOf(type)]),
  );
}

/** Builds a table of the variants of a union. */
function oneOf(options: readonly Schema[]): string {
  const named = ([field, { type, expects }]: [string, Schema]): string =>
    type === 'literal' ? code(`"${field}": ${expects}`) : type === 'optional' ? `[${code(field)}]` : code(field);
  return table(
    ['Fields (optional ones in brackets)', 'Description'],
    options.map((one) => [fieldsOf(one).map(named).join(', '), aboutOf(one)]),
  );
}

const durations = { heals: 'until healed', instant: 'instantaneous', stays: 'permanent' };
const behaviors = targetKinds.flatMap((targetKind) =>
  faultKinds.flatMap((kind) => {
    const behavior = faults[kind][targetKind];
    return behavior ? [{ behavior, row: [targetKind, code(kind), behavior.about, durations[behavior.duration]] }] : [];
  }),
);
const faultTable = (some: typeof behaviors): string =>
  table(
    ['Target', 'Fault', 'Effect', 'Duration'],
    some.map(({ row }) => row),
  );

const { runHeader, runService, completion, watch, fault, passed, serverState, life, logLine, verdict } = history;
const events = { runHeader, runService, completion, watch, fault, passed, serverState, life, logLine, verdict };

/** Generated sections keyed by page, then by section name. */
export const schemaTables: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'docs/reference/cli-reference.md': cliReference('en'),
  'docs/reference/cli-reference.zh-cn.md': cliReference('zh-cn'),
  'docs/reference/service-file.md': serviceFileReference('en'),
  'docs/reference/service-file.zh-cn.md': serviceFileReference('zh-cn'),
  'docs/reference/settings.md': { settings: settingsReference('en') },
  'docs/reference/settings.zh-cn.md': { settings: settingsReference('zh-cn') },
  'docs/reference/pattern-api.md': {
    // Use a getter so that importing this module does not start the compiler.
    get modules(): string {
      return patternReference();
    },
  },
  'docs/reference/history.md': {
    ...Object.fromEntries(Object.entries(events).map(([name, schema]) => [name, declared(name, schema)])),
    runSummary: declared('runSummary', runSummary),
    operationFields: declared('operationFields', history.invoke),
    faults: faultTable(behaviors),
  },
  'docs/reference/lab-file.md': {
    lab: described(labFile),
    scene: described(scene),
    steps: oneOf(stepOptions),
    faults: faultTable(behaviors.filter(({ behavior }) => !behavior.needs)),
    judges: oneOf(judge.options),
  },
};
