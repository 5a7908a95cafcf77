/** The lab process of a window: forked by the extension host, ended with it. */
import { catalogueOf } from '../course/catalogue.ts';
import { labs } from '../labs/index.ts';
import { cleanUpWhenKilled } from '../runtimes/cleanup/sweep.ts';
import { serve } from './serve.ts';

cleanUpWhenKilled();
await serve(labs, await catalogueOf(labs));
