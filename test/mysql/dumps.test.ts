import { describeDumps } from '../support/dumps/contract.ts';

describeDumps('mysql');
