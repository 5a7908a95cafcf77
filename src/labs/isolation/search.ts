/** The fault search for the bank. */

import { serverName } from '../../common/servers/server-kinds.ts';
import { type Text, text } from '../../common/text/text.ts';
import type { LabSearch } from '../../course/lab-search.ts';
import { withServiceFaults } from '../../engine/search/service-faults.ts';
import { type Input, twelveHours, type Workload } from '../../engine/search/workload/workload.ts';
import type { Operation } from '../../engine/stage/stage.ts';
import { checkBank } from './checker.ts';
import { audit, type Call, type DatabaseId, databases, open, processesOn, report, watch, withdraw } from './setup.ts';

type Request = Call & { readonly database: DatabaseId };

/** Ann can afford this amount once. */
const large = 150;

/** @param call Receives the request's number, and the number of earlier large withdrawals from the database. */
function input(database: DatabaseId, what: Text, call: (n: number, withdrawn: number) => Call): Input<Request> {
  const isLarge = (one: Request): boolean => one.database === database && one.values?.amount === large;
  return {
    description: text(`${what.en} on ${serverName(database)}`, `${what['zh-cn']}（${serverName(database)}）`),
    generate: (n, earlier) => ({ database, ...call(n, earlier.filter(isLarge).length) }),
  };
}

const small = (database: DatabaseId): Input<Request> =>
  input(database, text('a small withdrawal', '小额取款'), (n) => withdraw(1, 1 + (n % 3)));

const inputsOn = (database: DatabaseId): Record<string, Input<Request>> => ({
  [`large-${database}`]: input(database, text('a large withdrawal', '大额取款'), (_, withdrawn) =>
    withdraw(1 + (withdrawn % 2), large),
  ),
  [`report-${database}`]: input(database, text('a report', '报表请求'), () => report),
  [`audit-${database}`]: input(database, text('an audit', '审计请求'), () => audit),
  [`open-${database}`]: input(database, text('a request to open account 3', '开设第三个账户的请求'), () => open(3)),
});

const workload: Workload<Request> = {
  inputs: {
    ...inputsOn('mysql'),
    ordinary: small('mysql'),
    ...inputsOn('postgres'),
    'small-postgres': small('postgres'),
  },
  horizon: twelveHours,
  capacity: 40,
  // The checker verifies that the response is the right one.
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
