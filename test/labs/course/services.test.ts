import { labs } from '../../../src/labs/index.ts';
import { isFullSuite } from '../../support/full-suite.ts';
import { defineLabTests } from '../../support/labs/lab-tests.ts';

/**
 * Labs that run only in the full suite. These labs need JVM servers that use more resources than all other servers
 * combined. `containers/jar-servers.test.ts` tests starting, killing and restarting the JVM servers.
 */
const expensive = new Set(['eureka', 'cap-compared']);

defineLabTests(labs.filter(({ id, track }) => track === 'services' && (isFullSuite || !expensive.has(id))));
