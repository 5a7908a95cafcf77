/** Parses the arguments of `npm test` and `npm run prove`. */
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { isFullSuite } from '../../test/support/full-suite.ts';
import { fingerprint } from '../setup/fingerprint.ts';
import { root } from '../setup/project-paths.ts';
import { exitWithUsage } from '../usage.ts';
import type { PartOptions } from './run-suite.ts';
import { SavedResults } from './saved-results.ts';

const usage = 'prove -- [suite…] [lab…] [--resume] [--keep-passed] [--shard 2/8]';
const options = { resume: { type: 'boolean' }, 'keep-passed': { type: 'boolean' }, shard: { type: 'string' } } as const;
const testedCode = ['{bin,media,sample,scripts,src,test,webview}/**/!(*.pyc)', 'package*.json'];

/** Returns the suite names, lab IDs and options, or exits with the usage message. */
export function parseArguments(args: string[]): PartOptions & { readonly names: readonly string[] } {
  if (!isFullSuite) return { names: args };
  const { values, positionals } = parseArgs({ args, options, strict: false });
  const [, index = 0, count = 0] = /^(\d+)\/(\d+)$/.exec(String(values.shard ?? '1/1'))?.map(Number) ?? [];
  if (index < 1 || index > count || Object.keys(values).some((name) => !(name in options))) exitWithUsage(usage);
  const reuse = values['keep-passed'] ? 'any-code' : values.resume ? 'same-code' : 'none';
  const saved = new SavedResults(join(root, 'out', 'prove.jsonl'), fingerprint(testedCode), reuse);
  return { names: positionals, shard: { index, count }, saved };
}
