import { catalogueOf } from '../../../src/course/catalogue.ts';
import { serve } from '../../../src/course/process/serve.ts';
import { labs } from '../../../src/labs/index.ts';
import { busy, busyInfo } from './lab.ts';

/** The same load in a track that shows a sequence diagram. */
const asSequence = { id: 'busy-sequence', track: 'services' } as const;

await serve(
  [busy, { ...busy, ...asSequence }, ...labs],
  [busyInfo, { ...busyInfo, ...asSequence }, ...(await catalogueOf(labs))],
);
