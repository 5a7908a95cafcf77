/** Creates a folder and a marked child under a cleanup watcher. Any input releases them, and the end of input exits. */
import { spawn } from 'node:child_process';
import { ownerEnvironment, temporaryFolder } from '../../src/platform/processes/owned-resources.ts';
import { cleanUpWhenKilled, releaseAll } from '../../src/runtimes/cleanup/sweep.ts';

cleanUpWhenKilled();
await temporaryFolder('watched');
spawn('/bin/sleep', ['300'], { env: ownerEnvironment(), stdio: 'ignore' }).unref();
process.stdin.on('data', () => void releaseAll());
process.stdout.write('ready\n');
