/** Dumps, migrations and seed files, on real servers. The MySQL suite runs the same tests. */
import { describeDumps } from '../support/dumps/contract.ts';

describeDumps('postgres');
describeDumps('mariadb');
