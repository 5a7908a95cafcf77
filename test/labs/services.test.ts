import { labs } from '../../src/labs/index.ts';
import { proveLabs } from '../support/prove-lab.ts';
import { proving } from '../support/proving.ts';

// `cap-compared` starts eight servers, and strikes them as the three labs before it do.
proveLabs(labs.filter(({ id, track }) => track === 'services' && (proving || id !== 'cap-compared')));
