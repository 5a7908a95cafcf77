/** `npm test` installs missing dependencies and runs the tests. `npm test -- unit panel` runs only the named suites. */
import { bootstrap } from './bootstrap.mjs';

await bootstrap('test.ts');
