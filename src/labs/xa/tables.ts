/** The schema and initial data for this lab's two databases. Money is in cents. */

import { shop } from '../../course/workloads/orders/shop-databases.ts';
import { tablesWithJournal } from '../../course/workloads/services/mariadb-journal.ts';

const name = 'varchar(64)';

export const tables = {
  orders: tablesWithJournal([
    { name: 'orders', columns: { id: name, customer: `${name} NOT NULL`, amount: 'int NOT NULL' } },
    { name: 'decisions', columns: { id: name, outcome: `enum('commit', 'abort') NOT NULL` } },
  ]),
  accounts: `${tablesWithJournal([
    { name: 'account', columns: { owner: name, balance: 'int NOT NULL CHECK (balance >= 0)' } },
    { name: 'payments', columns: { id: name, customer: `${name} NOT NULL`, amount: 'int NOT NULL' } },
  ])}
INSERT INTO account VALUES ('ann', ${shop.balances.ann}), ('shop', ${shop.balances.shop});`,
};
