import { proveEnsemble } from '../contract/support/prove-ensemble.ts';

proveEnsemble('consul');
