import { labs } from '../../../src/labs/index.ts';
import { defineLabTests } from '../../support/labs/lab-tests.ts';

defineLabTests(labs.filter(({ track }) => track === 'transactions'));
