import { Router } from 'express';
import { pool } from './db.mjs';
import { activateRentals } from './lockers.mjs';

export const jobs = Router();

jobs.post('/jobs/run', async (_request, response) => {
  await pool.query("DELETE FROM notice WHERE created_at < now() - interval '30 days'");
  await activateRentals();
  response.sendStatus(204);
});
