/** Runs a command to completion, without a shell. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

export const runCommand = promisify(execFile);
