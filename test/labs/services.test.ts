import { labs } from '../../src/labs/index.ts';
import { proveLabs } from '../support/prove-lab.ts';

proveLabs(labs.filter(({ track }) => track === 'services'));
