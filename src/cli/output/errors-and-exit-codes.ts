/** Maps an error to its message and exit code. */

import { explainUnwritable } from '../../common/platform/files/writable-folders.ts';
import { reportOf } from '../../common/text/errors.ts';
import type { CommandName } from '../arguments/command-definitions.ts';
import { helpHint } from '../arguments/help.ts';
import { language } from '../arguments/language-and-usage-error.ts';
import { exitCodeOf, Interrupted } from '../signals.ts';

export interface Failure {
  readonly code: string;
  readonly message: string;
  readonly next: string | undefined;
  readonly stack: string | undefined;
  readonly exitCode: number;
  /** The scenario that could not be tested, if the command went on with the others. */
  readonly scenario?: string;
  /** The lab that could not be verified, if the command went on with the others. */
  readonly lab?: string;
}

/** Error codes for invalid arguments or input files. */
const usageErrors = [
  'wrong-use',
  'unknown-lab',
  'unknown-scene',
  'unknown-client',
  'unknown-challenge',
  'bad-schedule',
  'no-schedule',
  'bad-setting',
  'broken-lab',
  'bad-app-file',
  'app-blocked',
  'bad-request',
  'choice-needed',
  'unknown-database',
  'unknown-sql',
  'bad-guide',
  'no-file',
  'unfit-library',
  'outside-workspace',
  'not-a-file',
  'no-history',
  'damaged-history',
  'foreign-history',
  'bad-url',
  'bad-path',
  'file-too-large',
  'file-too-deep',
];

/** The exit codes that shells use for these errors. */
const shellCodes: Readonly<Record<string, number>> = { 'command-not-executable': 126, 'command-not-found': 127 };

export function failureOf(error: unknown, command?: CommandName): Failure {
  const { code, text, next, stack } = reportOf(explainUnwritable(error));
  const exitCode = usageErrors.includes(code) ? 2 : (shellCodes[code] ?? 1);
  return {
    code,
    message: text[language],
    next: (next ?? (code === 'wrong-use' ? helpHint(command) : undefined))?.[language],
    stack,
    exitCode: error instanceof Interrupted ? exitCodeOf(error.signal) : exitCode,
  };
}
