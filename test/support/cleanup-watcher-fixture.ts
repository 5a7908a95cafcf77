/** Creates a folder and a marked child process under a cleanup watcher. Releases them on any input and exits on EOF. */
import { spawn } from 'node:child_process';
import { ownerEnvironment, temporaryFolder } from '../../src/platform/processes/owned-resources.ts';
import { cleanUpWhenKilled, releaseAll } from '../../src/runtimes/cleanup/sweep.ts';

cleanUpWhenKilled();
await temporaryFolder('watched');
spawn('/bin/sleep', ['300'], { env: ownerEnvironment(), stdio: 'ignore' }).unref();
process.stdin.on('data', () => void releaseAll());
process.stdout.write('ready\n');
