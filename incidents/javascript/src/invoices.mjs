import { Router } from 'express';
import { one, pool } from './db.mjs';
import { get, post } from './providers.mjs';

const PROVIDERS = ['alphapay', 'betapay'];

export const invoices = Router();

async function startAttempt(id) {
  const sql = 'UPDATE invoice SET attempts = attempts + 1 WHERE id = $1 RETURNING *';
  return await one(pool, sql, [id]);
}

async function charge(invoice, provider) {
  const body = { invoice: invoice.id, member: invoice.member_id, cents: invoice.cents };
  const { id } = await post(provider, '/charges', `invoice-${invoice.id}`, body);
  return { id, provider };
}

async function collect(invoice) {
  const [primary, backup] = PROVIDERS;
  try {
    return await charge(invoice, invoice.provider ?? primary);
  } catch (error) {
    if (error.providerStatus !== 503) throw error;
    const sql = 'UPDATE invoice SET provider = $1 WHERE id = $2 AND attempts = 1';
    const { rowCount } = await pool.query(sql, [backup, invoice.id]);
    if (rowCount === 0) throw error;
    return await charge(invoice, backup);
  }
}

invoices.post('/invoices/:id/pay', async (request, response) => {
  const invoice = await startAttempt(request.params.id);
  if (invoice.status !== 'paid') {
    const { id, provider } = await collect(invoice);
    const sql = "UPDATE invoice SET status = 'paid', provider = $1, charge_id = $2 WHERE id = $3";
    await pool.query(sql, [provider, id, invoice.id]);
  }
  response.json({ id: invoice.id, status: 'paid' });
});

invoices.get('/invoices/:id', async (request, response) => {
  const sql = 'SELECT id, cents, status FROM invoice WHERE id = $1';
  const invoice = await one(pool, sql, [request.params.id]);
  const path = `/charges?invoice=${invoice.id}`;
  const charges = await Promise.all(PROVIDERS.map((provider) => get(provider, path)));
  response.json({ ...invoice, charges: charges.flat().map(({ id, cents }) => ({ id, cents })) });
});
