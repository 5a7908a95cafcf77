/** The entry point of a window's lab process. The extension host forks it, and it exits when the host does. */

import { labs } from '../../labs/index.ts';
import { cleanUpWhenKilled } from '../../servers/runtimes/cleanup/sweep.ts';
import { builtInCatalogue } from '../catalogue.ts';
import { serve } from './serve.ts';

cleanUpWhenKilled();
await serve(labs, await builtInCatalogue(labs));
