import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from '../../src/common/text/text.ts';
import { fingerprint } from './fingerprint.ts';
import { step } from './progress.ts';
import { root, vsixFile } from './project-paths.ts';
import { run } from './run-command.ts';

const sources = [
  '{bin,src,webview,media,docs,incidents}/**',
  'sample/*/{*,public/*,inventory/*,src/**}',
  'package*.json',
  'tsconfig.json',
  '.vscodeignore',
  '*.md',
  'LICENSE',
  'scripts/{build,package}.ts',
  'scripts/generate/*',
];

/** The file that stores the fingerprint of the packaged sources. */
const note = join(root, 'out', 'distributed-lab.vsix.id');

/** Builds and packages the extension unless the package is up to date. Returns the fingerprint of its sources. */
export async function provideExtension(): Promise<string> {
  const id = fingerprint(sources);
  if (existsSync(vsixFile) && existsSync(note) && readFileSync(note, 'utf8') === id) return id;
  await step(text('Building the extension', '构建扩展'), (detail) =>
    run(process.execPath, ['scripts/package.ts', '--local'], { cwd: root, line: detail, limit: 15 * 60_000 }),
  );
  writeFileSync(note, id);
  return id;
}
