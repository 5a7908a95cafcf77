/**
 * `npm run prove` runs the full test suite. Pass suite names and lab IDs to run a subset: `npm run prove -- search
 * redis-lock`.
 */
import { bootstrap } from './bootstrap.mjs';

process.env.DISTRIBUTED_LAB_PROVE = '1';
await bootstrap('test.ts');
