import { ensembleContract } from '../contract/support/ensemble-contract.ts';

ensembleContract('consul');
