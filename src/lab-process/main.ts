/** The entry point of a window's lab process. The extension host forks it, and it exits when the host does. */
import { catalogueOf } from '../course/catalogue.ts';
import { labs } from '../labs/index.ts';
import { cleanUpWhenKilled } from '../runtimes/cleanup/sweep.ts';
import { serve } from './serve.ts';

cleanUpWhenKilled();
await serve(labs, await catalogueOf(labs));
