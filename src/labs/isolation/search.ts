/** The fault search for the bank. */

import { serverName } from '../../common/servers/server-kinds.ts';
import { text } from '../../common/text/text.ts';
import type { LabSearch } from '../../course/lab-search.ts';
import { withServiceFaults } from '../../engine/search/service-faults.ts';
import { type Input, type Inputs, twelveHours, type Workload } from '../../engine/search/workload/workload.ts';
import type { Operation } from '../../engine/stage/stage.ts';
import type { Asked } from './bank-history.ts';
import { checkBank } from './checker.ts';
import { bankModel, inputs, type Request, type State, situationsOn } from './model.ts';
import { type DatabaseId, databases, processesOn, watch, withdraw } from './setup.ts';

/** Ann can afford this amount once. */
const amount = 150;

/** Alternates between the accounts, so that two of these withdrawals share no row. */
const large = (database: DatabaseId): Input<Request> => ({
  description: text(`a large withdrawal on ${serverName(database)}`, `大额取款（${serverName(database)}）`),
  generate(_, earlier) {
    const { length } = earlier.filter((one) => one.database === database && one.values?.amount === amount);
    return { database, ...withdraw(1 + (length % 2), amount) };
  },
});

const inputsOn = (database: DatabaseId, names: readonly string[]): Inputs<Request, State> =>
  Object.fromEntries(
    Object.entries({ large, ...inputs })
      .filter(([name]) => names.includes(name))
      .map(([name, input]) => [`${name}-${database}`, input(database)]),
  );

const usual = ['large', 'report', 'audit', 'open'];

const workload: Workload<Request, State, Asked> = {
  model: bankModel,
  inputs: {
    ...inputsOn('mysql', usual),
    ordinary: inputs.small('mysql'),
    ...inputsOn('postgres', usual),
    'small-postgres': inputs.small('postgres'),
  },
  boundaryInputs: { ...inputsOn('mysql', Object.keys(inputs)), ...inputsOn('postgres', Object.keys(inputs)) },
  situations: { ...situationsOn('mysql'), ...situationsOn('postgres') },
  horizon: twelveHours,
  capacity: 40,
  // The model verifies that the response is the right one.
  contract: { served: ({ completion }) => completion.type === 'ok' },
  start({ stage }) {
    const ask = (process: string, { operation, database, values }: Request): Operation =>
      stage.client(process).ask(operation, { database, ...values });
    let isBusy = false;
    const free = (): void => {
      isBusy = false;
    };
    return {
      // A gets the faults, and B gets the requests that arrive in the meantime.
      send(request) {
        if (isBusy) return ask('B', request);
        isBusy = true;
        const sent = ask('A', request);
        sent.done.then(free, free);
        return sent;
      },
      probe: (request) => ask('A', request),
    };
  },
};

export const bankSearch: LabSearch = {
  ...withServiceFaults({ processes: processesOn(...databases), workload, faulted: ['A'] }),
  watch,
  check: checkBank,
  race: {
    contenders: [{ process: 'A' }, { process: 'B' }],
    commands: 3,
    symmetric: true,
    run: (_stage, _started, requests) =>
      Promise.all([requests.send('large-postgres'), requests.send('large-postgres')]),
  },
};
