/**
 * `npm run golden` regenerates the golden verdict files, the service files of the example projects and the tables in
 * the manual. Review the diff before committing it.
 */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { root } from './setup/project-paths.ts';

const mocha = join(root, 'node_modules', 'mocha', 'bin', 'mocha.js');
const files = [
  'test/unit/diagnosis.test.ts',
  'test/unit/recorded-verdicts.test.ts',
  'test/unit/recorded-summaries.test.ts',
  'test/unit/schema-tables.test.ts',
  'test/unit/break-my-service/service-file/scaffold.test.ts',
  'test/unit/labs/isolation.test.ts',
  'test/unit/engine/checkers/**/*.test.ts',
  '--ignore',
  'test/unit/engine/checkers/**/*.property.test.ts',
];
const { status } = spawnSync(process.execPath, [mocha, ...files], {
  cwd: root,
  stdio: 'inherit',
  env: { ...process.env, DISTRIBUTED_LAB_GOLDEN: 'write' },
});
process.exit(status ?? 1);
