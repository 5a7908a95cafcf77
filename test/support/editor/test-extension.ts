import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { CodeServer } from './code-server.ts';

/**
 * Installs a single-file extension for the windows that open later.
 * @param id the publisher and the name, separated by a period
 */
export async function installExtension(
  server: CodeServer,
  id: string,
  code: string,
  activationEvents: string[] = [],
): Promise<void> {
  const [publisher, name] = id.split('.');
  const version = '1.0.0';
  const extensions = server.folder('../extensions');
  const path = join(extensions, `${id}-${version}`);
  const manifest = { publisher, name, version, engines: { vscode: '^1.104.0' }, main: 'main.js', activationEvents };
  await server.fill(path, { 'package.json': JSON.stringify(manifest), 'main.js': code });
  const list = join(extensions, 'extensions.json');
  const entry = { identifier: { id }, version, location: { scheme: 'file', path } };
  await writeFile(list, JSON.stringify([...JSON.parse(await readFile(list, 'utf8')), entry]));
}
