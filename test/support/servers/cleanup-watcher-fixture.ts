/**
 * A test script for the cleanup watcher. The script starts the watcher, creates a temporary folder and spawns a child
 * process. Any input on stdin makes the script clean up the folder and the child process. Closing stdin makes the
 * script exit.
 */
import { spawn } from 'node:child_process';
import { ownerEnvironment, temporaryFolder } from '../../../src/common/platform/processes/owned-resources.ts';
import { cleanUpWhenKilled, releaseAll } from '../../../src/servers/runtimes/cleanup/sweep.ts';

cleanUpWhenKilled();
await temporaryFolder('watched');
spawn('/bin/sleep', ['300'], { env: ownerEnvironment(), stdio: 'ignore' }).unref();
process.stdin.on('data', () => void releaseAll());
process.stdout.write('ready\n');
