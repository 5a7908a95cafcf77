/** `npm run prove`: the full test suite. Suite names and lab IDs select a part: `npm run prove -- search redis-lock`. */
import { bootstrap } from './bootstrap.mjs';

process.env.DISTRIBUTED_LAB_PROVE = '1';
await bootstrap('test.ts');
