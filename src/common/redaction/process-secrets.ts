/**
 * Tracks the secrets known to this process. Any code that reads or generates a password registers the password with
 * this module. Text is redacted before it is written to a history, page, log, error message or terminal.
 */
import { realpathSync } from 'node:fs';
import { homedir } from 'node:os';
import { resolve } from 'node:path';
import type { Folder } from './folders.ts';
import { isPasswordField, Redactor } from './redactor.ts';
import { secretsInSetting, secretsInSource } from './unnamed-secrets.ts';

/** Recursion limit. No valid setting is nested this deeply. */
const maxSettingDepth = 6;
let shared: Redactor | undefined;

/**
 * Returns entries for both the folder's given path and its real path. The real path is needed because paths in stack
 * traces have their symbolic links resolved.
 */
export function withRealPath(folder: Folder): Folder[] {
  try {
    return [...new Set([folder.path, realpathSync.native(folder.path)])].map((path) => ({ ...folder, path }));
  } catch {
    return [folder];
  }
}

function privateFolders(): Folder[] {
  // Bundles are directly in dist/.
  const path = resolve(import.meta.dirname, import.meta.filename.endsWith('.ts') ? '../../..' : '..');
  const installation = { path, label: '<distributed-lab>' };
  try {
    return [{ path: homedir(), label: '~' }, installation];
  } catch {
    // A container's user may have no home folder.
    return [installation];
  }
}

/**
 * Returns the process-wide redactor, initialized with the home folder, the installation folder, and any secrets in
 * the environment and command-line arguments.
 */
export function processRedactor(): Redactor {
  if (shared) return shared;
  shared = new Redactor(privateFolders().flatMap(withRealPath));
  for (const [name, value = ''] of Object.entries(process.env)) registerSetting(name, value);
  for (const argument of process.argv.slice(2)) shared.addAddress(argument.replace(/^--(?!password=)[\w-]+=/, ''));
  return shared;
}

export function registerPassword(password: string | undefined): void {
  processRedactor().addPassword(password);
}

/** Registers the secrets in an environment variable or a property, and returns those that are not part of a login. */
export function registerSetting(name: string, value: string): string[] {
  if (/_proxy$/i.test(name) || /:\/\/|password=/i.test(value)) processRedactor().addAddress(value);
  const secrets = isPasswordField(name) ? [value] : secretsInSetting(name, value);
  for (const secret of secrets) registerPassword(secret);
  return secrets;
}

/** Registers and returns the secrets in source code, because the program may send them to a server. */
export function registerSource(code: string): string[] {
  const secrets = secretsInSource(code);
  for (const secret of secrets) registerPassword(secret);
  return secrets;
}

/**
 * Registers any passwords found in server addresses. The argument can be an address string or an unvalidated settings
 * object.
 */
export function registerPasswordsIn(settings: unknown, depth: number = maxSettingDepth): void {
  if (typeof settings === 'string') processRedactor().addAddress(settings);
  if (typeof settings !== 'object' || settings === null || depth === 0) return;
  for (const value of Object.values(settings)) registerPasswordsIn(value, depth - 1);
}

/** Masks passwords, and shortens the paths of the home folder and the installation. */
export function redact(text: string): string {
  return processRedactor().text(text);
}

/** Like {@link redact}, for text that a program or a server wrote. */
export function redactOutput(text: string): string {
  return processRedactor().output(text);
}
