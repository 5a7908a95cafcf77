/**
 * Prints the number of tests in all suites, or in the full suite if the environment selects it. It loads each test file,
 * and runs no test or hook.
 */
import { join } from 'node:path';
import Mocha from 'mocha';
import { root } from '../setup/project-paths.ts';
import { filesOf } from './run-suite.ts';
import { suites } from './suites.ts';

// A file that is in two suites runs twice.
const files = suites.flatMap((suite) => filesOf(suite).map((file) => join(root, file)));
const mocha = new Mocha();
mocha.files = [...new Set(files)];
await mocha.loadFilesAsync();
let count = 0;
mocha.suite.eachTest((test) => {
  count += files.filter((file) => file === test.file).length;
});
process.stdout.write(`${count}\n`);
