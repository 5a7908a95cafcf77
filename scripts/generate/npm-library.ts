/** Compiles the modules of src/cli/public-api/ and their dependencies to JavaScript and type declarations in lib/. */
import { execFile } from 'node:child_process';
import { glob, readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, join, relative, sep } from 'node:path';
import { promisify } from 'node:util';
import { root } from '../setup/project-paths.ts';

const lib = join(root, 'lib');
const polyfillModule = join(lib, 'common', 'platform', 'node', 'polyfills.js');

/**
 * Maps functions that Node 20 lacks to their replacements. The calls are rewritten because a library must not patch
 * globals such as `Promise`.
 */
const polyfills = { 'Promise.withResolvers': 'withResolvers', 'Map.groupBy': 'groupBy' };

export async function writeLibrary(): Promise<void> {
  await rm(lib, { recursive: true, force: true });
  const compiler = join(root, 'node_modules', 'typescript', 'bin', 'tsc');
  await promisify(execFile)(process.execPath, [
    compiler,
    '-p',
    join(root, 'scripts', 'generate', 'tsconfig.library.json'),
  ]);
  for await (const file of glob(join(lib, '**', '*.{js,d.ts}'))) {
    const rewrite = file.endsWith('.js') ? importPolyfills : rewriteDeclarations;
    await writeFile(file, rewrite(await readFile(file, 'utf8'), file));
  }
}

function importPolyfills(code: string, file: string): string {
  const specifier = `./${relative(dirname(file), polyfillModule).replaceAll(sep, '/')}`.replace('./../', '../');
  const afterHeader = /^(\/\*\*.*?\*\/\n)?/s;
  for (const [call, name] of Object.entries(polyfills)) {
    if (!code.includes(`${call}(`)) continue;
    code = code.replace(afterHeader, `$&import { ${name} } from '${specifier}';\n`).replaceAll(`${call}(`, `${name}(`);
  }
  return code;
}

function rewriteDeclarations(code: string): string {
  return code.replace(/(from '\.[^']*)\.ts'/g, "$1.js'");
}
