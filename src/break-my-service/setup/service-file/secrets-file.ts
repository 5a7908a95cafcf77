/** The file that holds the values of `env:` variables on one computer. Git ignores it. */
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { createFile, ignoring, replaceFile } from '../../../common/platform/files/write-atomically.ts';
import { notWritable } from '../../../common/text/errors.ts';
import { type Text, text } from '../../../common/text/text.ts';
import { editJsonFile } from './edit.ts';
import { parseExact } from './exact-json.ts';
import { readJsonSource, toPlainJson, validate } from './json-file.ts';
import { ownFolder } from './read.ts';
import { scalars } from './schema-parts.ts';
import { secretsFile, storedValues } from './variables.ts';

export type Secrets = ReadonlyMap<string, string>;

const pathFor = (serviceFile: string): string => join(ownFolder(serviceFile), secretsFile);

/**
 * @param serviceFile an absolute path
 * @throws HumanError if the secrets file exists, but is invalid or unreadable.
 */
export async function readSecrets(serviceFile: string): Promise<Secrets> {
  const file = pathFor(serviceFile);
  if (!existsSync(file)) return new Map();
  const source = toPlainJson(await readJsonSource('', file, text('Make it readable.', '请确认该文件可读。')));
  validate(scalars, source);
  return new Map(Object.entries(parseExact(source.json) as object).map(([name, value]) => [name, String(value)]));
}

/** Makes a service file's secrets the {@link storedValues} of this process. */
export async function loadSecrets(serviceFile: string): Promise<void> {
  const secrets = await readSecrets(serviceFile);
  storedValues.clear();
  for (const [name, value] of secrets) storedValues.set(name, value);
}

export function describeSecrets(secrets: Secrets): Text {
  const names = [...secrets.keys()];
  return text(
    `The credentials are in ${secretsFile}, which Git ignores. In CI, set ${names.join(', ')}.`,
    `凭据已保存到 Git 会忽略的 ${secretsFile} 中。在 CI 中请设置 ${names.join('、')}。`,
  );
}

/** @throws HumanError 'not-writable' */
export async function addSecrets(serviceFile: string, secrets: Secrets): Promise<void> {
  if (secrets.size === 0) return;
  const file = pathFor(serviceFile);
  // The rule also covers the temporary file that an interrupted write leaves.
  const [ignoreFile, rule] = [join(dirname(file), '.gitignore'), `/${secretsFile}*`];
  try {
    // Latin-1 preserves the bytes of any encoding.
    const rules = (await readFile(ignoreFile, 'latin1').catch(ignoring('ENOENT'))) ?? '';
    // A later rule that starts with '!' could include the file again.
    if (rules.split(/\r?\n/).findLast((line) => line === rule || line.startsWith('!')) !== rule)
      await replaceFile(ignoreFile, Buffer.from(`${rules}${/[^\n]$/.test(rules) ? '\n' : ''}${rule}\n`, 'latin1'));
    if (await createFile(file, `${JSON.stringify(Object.fromEntries(secrets), null, 2)}\n`, 0o600)) return;
  } catch (cause) {
    throw notWritable(dirname(file), cause);
  }
  await editJsonFile(
    file,
    Array.from(secrets, ([name, value]) => ({ path: [name], value })),
  );
}
