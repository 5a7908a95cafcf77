import { labs } from '../../src/labs/index.ts';
import { defineLabTests } from '../support/lab-tests.ts';

defineLabTests(labs.filter(({ track }) => track === 'transactions'));
