import { type Call, runSaga, type SagaStep, sagaSchema } from '../../../src/patterns/saga.ts';
import { compensateStep, runStatement, runStep, type StepId, sagaStepSchema } from '../../../src/patterns/saga-step.ts';
import type { TestDatabase } from '../../../test/support/patterns/databases.ts';
import { credit, debit, type Transfer } from './bank.ts';
import type { Contender } from './contender.ts';

const steps: readonly SagaStep[] = [
  { service: 'north', operation: 'take', compensation: 'prevent', pivot: true },
  { service: 'south', operation: 'give' },
];

const taken = 'UPDATE accounts SET balance = balance - $2 WHERE id = $1 AND balance >= $2';
const given = 'UPDATE accounts SET balance = balance + $2 WHERE id = $1';

type Operations = Readonly<Record<string, (id: StepId, transfer: Transfer) => Promise<unknown>>>;

/** A saga with two sequential single-statement steps. The orchestrator keeps its log in its own database. */
export const saga = contender('saga', 0.58, (north, south) => ({
  take: (id, { from, cents }) => runStatement(north, id, taken, [from, cents], 'insufficient funds'),
  give: (id, { to, cents }) => runStatement(south, id, given, [to, cents], 'no such account'),
}));

/**
 * A variant for comparison that runs each step as a multi-statement transaction. A step that makes several changes
 * requires such a transaction.
 */
export const longerSaga = contender('saga, multi-statement steps', undefined, (north, south) => ({
  take: (id, transfer) => runStep(north, id, (session) => debit(session, transfer)),
  give: (id, transfer) => runStep(south, id, (session) => credit(session, transfer)),
}));

function contender(
  name: string,
  goal: number | undefined,
  forward: (north: TestDatabase, south: TestDatabase) => Operations,
): Contender {
  return {
    name,
    ...(goal === undefined ? {} : { goal }),
    open: async (world) => {
      const [north, south, log] = [world.database('north'), world.database('south'), world.database('coordinator')];
      await Promise.all([north.query(sagaStepSchema), south.query(sagaStepSchema), log.query(sagaSchema)]);
      const operations: Operations = {
        ...forward(north, south),
        prevent: (id) => compensateStep(north, id),
      };
      const call: Call = async (_, operation, message) => {
        const { request, ...id } = message as unknown as StepId & { readonly request: Transfer };
        return operations[operation]?.(id, request);
      };
      return {
        move: async (transfer) => {
          const { state, parked } = await runSaga({ log, call }, transfer.id, steps, { ...transfer });
          if (state !== 'done') throw new Error(`${transfer.id} is ${state}, ${parked ?? 'not parked'}`);
        },
        open: async () => {
          const { rows } = await log.query<{ id: string }>(`SELECT id FROM saga WHERE state <> 'done'`);
          return rows.map(({ id }) => `unfinished: ${id}`);
        },
      };
    },
  };
}
