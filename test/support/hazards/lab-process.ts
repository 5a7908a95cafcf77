import { serve } from '../../../src/course/process/serve.ts';
import { hazards, hazardsInfo } from './lab.ts';

await serve([hazards], [hazardsInfo]);
