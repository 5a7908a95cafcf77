/**
 * A script that starts a cleanup watcher, then creates a folder and a child process that are marked for cleanup. The
 * script releases both resources when it receives any input, and exits when stdin closes.
 */
import { spawn } from 'node:child_process';
import { ownerEnvironment, temporaryFolder } from '../../src/platform/processes/owned-resources.ts';
import { cleanUpWhenKilled, releaseAll } from '../../src/runtimes/cleanup/sweep.ts';

cleanUpWhenKilled();
await temporaryFolder('watched');
spawn('/bin/sleep', ['300'], { env: ownerEnvironment(), stdio: 'ignore' }).unref();
process.stdin.on('data', () => void releaseAll());
process.stdout.write('ready\n');
