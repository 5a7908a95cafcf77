/** Removes a set of passwords and folder paths from text and from JSON values. */
import { unescape as percentDecoded } from 'node:querystring';
import { credentialsOf, mask, passwordName, passwordsByPosition } from './credential-patterns.ts';
import { type Folder, folderShortener } from './folders.ts';
import { PasswordMask, piecesOf } from './known-passwords.ts';

/** This limit is high enough to retain the passwords for all concurrent runs. */
const maxTemporaryPasswords = 128;
/** Values nested beyond this depth are omitted to prevent a stack overflow. */
const maxDepth = 500;
const passwordField = new RegExp(`${passwordName}$`, 'i');

export function isPasswordField(name: string): boolean {
  return passwordField.test(name);
}

/** Copies a JSON value, applying `change` to its strings and field names. */
export function mapStrings<T>(value: T, change: (text: string, field: string) => string, field = '', depth = 0): T {
  if (typeof value === 'string') return change(value, field) as T;
  if (depth > maxDepth) return '…' as T;
  if (Array.isArray(value)) return value.map((item) => mapStrings(item, change, field, depth + 1)) as T;
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value).map(([name, item]) => [
    change(name, ''),
    mapStrings(item, change, name, depth + 1),
  ]);
  return Object.fromEntries(entries) as T;
}

export class Redactor {
  readonly #folders: readonly Folder[];
  readonly #shorten: (text: string) => string;
  readonly #passwords: Set<string>;
  #temporary: readonly string[] = [];
  #compiled: PasswordMask | undefined;

  constructor(folders: readonly Folder[] = [], passwords: readonly string[] = []) {
    this.#folders = folders;
    this.#shorten = folderShortener(folders);
    this.#passwords = new Set(passwords);
  }

  /** Returns an independent copy that also shortens `folders`. */
  withFolders(folders: readonly Folder[]): Redactor {
    return new Redactor([...folders, ...this.#folders], [...this.#passwords, ...this.#temporary]);
  }

  addPassword(password: string | undefined): void {
    if (!password || this.#passwords.has(password)) return;
    for (const piece of piecesOf(password)) this.#passwords.add(piece);
    this.#compiled = undefined;
  }

  /** Adds a password that is valid for one run. Only the most recent temporary passwords are kept. */
  addTemporaryPassword(password: string): void {
    this.#temporary = [...this.#temporary, password].slice(-maxTemporaryPasswords);
    this.#compiled = undefined;
  }

  /**
   * Registers any passwords found in a setting or argument. The value may be a single address or a comma-separated list
   * of addresses.
   */
  addAddress(setting: string): void {
    for (const address of setting.split(/[,\s](?=[\w+]+:\/\/)/)) {
      const found = credentialsOf(address);
      for (const written of found ? [found.password] : passwordsByPosition(address)) {
        this.addPassword(written);
        this.addPassword(percentDecoded(written));
      }
      if (!found || !/^https?:/i.test(address)) continue;
      // Also mask the encoding used in an HTTP Authorization header.
      this.addPassword(Buffer.from(percentDecoded(`${found.user}:${found.password}`)).toString('base64'));
    }
  }

  isPassword(text: string): boolean {
    return this.#passwords.has(text);
  }

  /** Redacts text conservatively. Use this method for messages and for data that checkers read. */
  text(text: string): string {
    return this.#shorten(this.#mask.inText(text));
  }

  /** Redacts a program's output or source code. Also masks passwords that look like ordinary words. */
  output(text: string): string {
    return this.#mask.asWords(this.text(text));
  }

  /** Returns the passwords in `text` that only {@link output} masks. */
  wordsIn(text: string): string[] {
    return this.#mask.wordsIn(text);
  }

  /** Redacts the strings of a JSON value, except those in `keptFields`. */
  json<T>(value: T, keptFields: readonly string[] = []): T {
    return mapStrings(value, (text, field) => {
      if (keptFields.includes(field)) return text;
      return text !== '' && isPasswordField(field) ? mask : this.text(text);
    });
  }

  get #mask(): PasswordMask {
    this.#compiled ??= new PasswordMask([...this.#passwords, ...this.#temporary]);
    return this.#compiled;
  }
}
