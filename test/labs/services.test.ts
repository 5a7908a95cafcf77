import { labs } from '../../src/labs/index.ts';
import { isFullSuite } from '../support/full-suite.ts';
import { defineLabTests } from '../support/lab-tests.ts';

/** Their JVMs cost more than all other servers together. That these start, die and come back, `containers/jar-servers.test.ts` shows. */
const dear = new Set(['eureka', 'cap-compared']);

defineLabTests(labs.filter(({ id, track }) => track === 'services' && (isFullSuite || !dear.has(id))));
