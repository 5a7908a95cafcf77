import { labs } from '../../src/labs/index.ts';
import { proveLabs } from '../support/prove-lab.ts';
import { proving } from '../support/proving.ts';

/** Their JVMs cost more than all other servers together. That these start, die and come back, `containers/jar-servers.test.ts` shows. */
const dear = new Set(['eureka', 'cap-compared']);

proveLabs(labs.filter(({ id, track }) => track === 'services' && (proving || !dear.has(id))));
