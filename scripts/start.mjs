/** `npm start` installs missing dependencies, builds the extension and opens it in VS Code. */
import { bootstrap } from './bootstrap.mjs';

await bootstrap('start.ts');
